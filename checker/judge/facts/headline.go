package facts

import "github.com/quorumwatch/quorumwatch/internal/format"

// A Headline has the words of a Standing.
type Headline struct {
	// Reason says why the cluster has its state, and detail what follows from that.
	Reason, Detail format.Text

	// Short stands for reason in the views. It is empty if they show reason itself.
	Short format.Text

	// Summary has the clauses of reason if that says who runs.
	Summary []format.Text
}

// HeadlineOf returns a headline without a detail.
func HeadlineOf(layout string, args ...any) Headline {
	return Headline{Reason: format.Textf(layout, args...)}
}

// So adds what follows from the reason.
func (h Headline) So(detail format.Text) Headline {
	h.Detail = detail

	return h
}

// Noting adds a remark to the detail. It may be empty.
func (h Headline) Noting(note format.Text) Headline {
	switch {
	case note.IsZero():
		return h
	case h.Detail.String() == "":
		return h.So(note)
	}

	return h.So(format.Textf("%s; %s", h.Detail, note))
}

// Shown returns the reason as the views show it.
func (h Headline) Shown() format.Text {
	if h.Short.IsZero() {
		return h.Reason
	}

	return h.Short
}
