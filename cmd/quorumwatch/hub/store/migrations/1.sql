-- Times are in milliseconds since 1970. PostgreSQL gets BIGINT for INTEGER, and no WITHOUT ROWID.

CREATE TABLE accounts (
	name     TEXT PRIMARY KEY,
	password TEXT NOT NULL,        -- bcrypt; '' without a password
	subject  TEXT UNIQUE,          -- issuer and subject of OpenID Connect
	role     TEXT NOT NULL         -- user or admin
);

-- A group exists as long as it has members.
CREATE TABLE members (
	team TEXT NOT NULL,
	name TEXT NOT NULL REFERENCES accounts ON DELETE CASCADE,
	PRIMARY KEY (name, team)
);

-- The id of a report begins with the time of its upload, so the newest report has the highest id.
CREATE TABLE reports (
	id       INTEGER PRIMARY KEY,
	owner    TEXT NOT NULL,
	audience TEXT NOT NULL,        -- private, public or a group
	cluster  TEXT NOT NULL,
	node     TEXT NOT NULL,
	title    TEXT NOT NULL,
	severity TEXT NOT NULL,
	size     INTEGER NOT NULL
);
CREATE INDEX reports_owner ON reports (owner, id, size);
CREATE INDEX reports_audience ON reports (audience, id);

-- The documents as they were uploaded, compressed with gzip.
CREATE TABLE documents (
	report INTEGER PRIMARY KEY REFERENCES reports ON DELETE CASCADE,
	body   BYTEA NOT NULL
);

-- What reports are found by.
CREATE TABLE terms (
	term   BYTEA NOT NULL,
	report INTEGER NOT NULL REFERENCES reports ON DELETE CASCADE,
	PRIMARY KEY (term, report)
) WITHOUT ROWID;
CREATE INDEX terms_report ON terms (report, term);

-- Sessions, API keys and links: secrets that give their bearer some of the owner's rights.
CREATE TABLE tokens (
	hash     BYTEA PRIMARY KEY,
	owner    TEXT NOT NULL REFERENCES accounts ON DELETE CASCADE,
	scope    TEXT NOT NULL,
	name     TEXT NOT NULL,
	audience TEXT NOT NULL,
	report   INTEGER REFERENCES reports ON DELETE CASCADE,
	expires  INTEGER NOT NULL
);
CREATE INDEX tokens_owner ON tokens (owner);
CREATE INDEX tokens_report ON tokens (report);

CREATE TABLE audit (
	at      INTEGER NOT NULL,
	who     TEXT NOT NULL,
	address TEXT NOT NULL,
	action  TEXT NOT NULL,
	subject TEXT NOT NULL
);
CREATE INDEX audit_at ON audit (at);
CREATE INDEX audit_subject ON audit (subject, at);
