// Package history keeps the measurements of an agent on disk: of each of its paths and of the ring, in steps of 15 seconds
// for a day and of five minutes for 30 days. Nothing in the judgement depends on it.
//
// The file is a bbolt database. Points are collected in memory, and each Write stores them in one synced transaction. If
// the disk is full or fails, the last hour stays in memory until it can be written.
//
// # Layout
//
// The bucket "15s" holds values of five minutes, the bucket "5m" values of an hour. A key is the start time, the peer's
// node id and the link number, so that new keys follow old ones and few pages are written. Each point begins with the
// number of its fields, so that a field can be added without a new format. The bucket "meta" has the number of the format;
// a file without one has format 1. A damaged file, or one of a later format, is renamed to NAME.old.
//
// The bucket "preview" has the keys and values of "15s" for the newest half minute, whose points may still change. Each
// Write replaces it. The next run of the agent takes these points as final, because they show what led to a hard reset.
//
// # Time
//
// The clock may be wrong by years in either direction, so age alone deletes nothing. Each bucket holds a fixed amount of
// measured time, and old values go only to make room. A wrong clock thus displaces no more than a right one.
package history
