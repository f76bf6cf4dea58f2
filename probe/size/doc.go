// Package size finds the largest packet that passes a path in each direction, and names the usual causes of such a
// limit. It has no clock and no socket: the caller sends what Send returns and passes on the replies.
//
// # Search
//
// Each round sends eight sizes between the largest one that passed and the smallest one that did not, in ascending
// order, followed by a small probe, the mark. A round is sent three times, 5 ms apart, so that ordinary loss does not
// look like a limit. The reply to the last mark ends the round, so a lost packet costs a round trip and no timeout. Four
// rounds find the size exactly between 200 and 1472 bytes, and five up to 9216.
//
// # Directions
//
// A reply is as long as its request, so its arrival only proves that a size passes both ways. But the reflector numbers
// its replies (RFC 8762 section 4.2). The difference between the numbers of two marks is the number of packets that
// arrived there in between. Since the sizes ascend, that is the largest size that passes on the way out.
//
// # Devices that treat large packets differently
//
// A size that is answered late passes. The search waits 400 ms before it reports a limit, and starts again with a longer
// timeout if a reply arrives meanwhile. A limit loses every packet above it and none below: Result.Lost
// shows a device that drops by size.
package size
