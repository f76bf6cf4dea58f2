// Package record keeps the record of all directed paths in a cluster: observations and bulletins go in, and snapshots come
// out. It also writes the traces of incidents to a folder, and serves the record as a file.
package record
