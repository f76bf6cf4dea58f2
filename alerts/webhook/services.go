package webhook

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/quorumwatch/quorumwatch/alerts"
	"github.com/quorumwatch/quorumwatch/alerts/message"
	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/internal/format"
	"github.com/quorumwatch/quorumwatch/internal/lazyregexp"
)

// service describes the requests to a kind of receiver.
type service struct {
	url     string // default address; "": the configuration must have it
	token   bool   // a token is required
	channel bool   // a channel is required
	render  func(*request)
	thread  func(answer []byte) (string, error) // returns the thread from the answer; nil: the service has no threads
	queues  string                              // why an accepted message is only handed over; "": it is delivered
}

// request is a call to a service. The fields before the blank line are the input, the others the result.
type request struct {
	alerts.Notification
	message        message.Message
	token, channel string

	url    string
	header http.Header
	body   any
	err    error // why there is no request
}

// services holds the formats, from the documentation of each service. A new one also needs its name in cmd/quorumwatch/config/receivers.go, an example in
// docs/alerts.md, and a case in the tests of this package. Every request is a POST.
var services = map[string]service{
	"":          {render: func(*request) {}},
	"ntfy":      {render: ntfy},
	"gotify":    {token: true, render: gotify},
	"telegram":  {url: "https://api.telegram.org", token: true, channel: true, render: telegram, thread: telegramThread},
	"discord":   {render: discord},
	"slack":     {render: slack},
	"slack bot": {url: "https://slack.com/api/chat.postMessage", token: true, channel: true, render: slackBot, thread: slackThread},
	"teams":     {render: teams, thread: teamsAnswer, queues: "Teams answers before its workflow runs"},
	"pagerduty": {url: "https://events.pagerduty.com/v2/enqueue", token: true, render: pagerduty},
}

// service returns the configured service. Slack supports two methods: a webhook, and a bot, which has threads.
func (c Config) service() (service, bool) {
	name := c.Service
	if name == "slack" && c.Token != "" {
		name = "slack bot"
	}
	s, ok := services[name]
	return s, ok
}

type object = map[string]any

// level selects a value for a critical incident, for any other open one, or for one that has ended.
func level[T any](n alerts.Notification, critical, other, over T) T {
	switch {
	case n.Status == alerts.Resolved, n.Clear():
		return over
	case n.Severity == checker.Critical:
		return critical
	}
	return other
}

// priority is like level, but gives a result that confirms its warning the value of an incident that has ended.
func priority(n alerts.Notification, critical, other, over int) int {
	if n.Quiet() {
		return over
	}
	return level(n, critical, other, over)
}

// ntfy sends each change as a new message, because ntfy's updates of a message make no sound:
// https://docs.ntfy.sh/publish/
func ntfy(r *request) {
	if u, err := url.Parse(r.url); err == nil {
		// JSON is posted to the root. Posted to the topic, it would become the text of the message.
		u.Path = strings.TrimRight(u.Path, "/")
		if u.Path == "" {
			r.err = errors.New("url: the topic is missing, as in https://ntfy.sh/TOPIC")
			return
		}

		r.body = object{
			"topic": path.Base(u.Path), "title": r.message.Subject, "message": format.Clip(r.message.Text(), 3900), "click": r.message.Runbook,
			"priority": priority(r.Notification, 5, 4, 3), "tags": []string{level(r.Notification, "rotating_light", "warning", "white_check_mark")},
		}
		u.Path, _ = path.Split(u.Path)
		r.url = u.String()
	}
	if r.token != "" {
		r.header.Set("Authorization", "Bearer "+r.token)
	}
}

// https://gotify.net/docs/pushmsg and msgextras
func gotify(r *request) {
	r.url = strings.TrimSuffix(r.url, "/") + "/message"
	r.header.Set("X-Gotify-Key", r.token)
	r.body = object{
		"title": r.message.Subject, "message": r.message.Text(), "priority": priority(r.Notification, 10, 6, 4),
		"extras": object{"client::notification": object{"click": object{"url": r.message.Runbook}}},
	}
}

// https://core.telegram.org/bots/api#sendmessage
func telegram(r *request) {
	r.url = strings.TrimSuffix(r.url, "/") + "/bot" + r.token + "/sendMessage"
	body := object{
		"chat_id": r.channel, "text": format.Clip(r.message.Subject+"\n\n"+r.message.Text(), 4096),
		"link_preview_options": object{"is_disabled": true},
	}
	if r.Quiet() {
		body["disable_notification"] = true
	}
	if id, err := strconv.Atoi(r.Thread); err == nil {
		body["reply_parameters"] = object{"message_id": id, "allow_sending_without_reply": true}
	}
	r.body = body
}

func telegramThread(answer []byte) (string, error) {
	var a struct {
		OK     bool
		Result struct {
			ID int `json:"message_id"`
		}
	}
	if err := json.Unmarshal(answer, &a); err != nil || !a.OK {
		return "", errors.New("rejected by Telegram")
	}
	return strconv.Itoa(a.Result.ID), nil
}

// movedTo returns the new id of a group that Telegram has refused because it became a supergroup; else "".
// https://core.telegram.org/bots/api#responseparameters
func movedTo(err error) string {
	var refused interface{ Answer() []byte }
	if !errors.As(err, &refused) {
		return ""
	}

	var a struct {
		Parameters struct {
			ID int64 `json:"migrate_to_chat_id"`
		}
	}
	if json.Unmarshal(refused.Answer(), &a) != nil || a.Parameters.ID == 0 {
		return ""
	}
	return strconv.FormatInt(a.Parameters.ID, 10)
}

// markdown escapes what Discord would take for formatting or for a link with another text.
var markdown = strings.NewReplacer(`\`, `\\`, "*", `\*`, "_", `\_`, "~", `\~`, "|", `\|`, "](", `]\(`)

// withoutMarkdown escapes a text outside of its commands, which are between backticks.
func withoutMarkdown(text string) string {
	parts := strings.Split(text, "`")
	for i := 0; i < len(parts); i += 2 {
		parts[i] = markdown.Replace(parts[i])
	}
	return strings.Join(parts, "`")
}

// discord asks for a confirmation: without wait=true a message that is not saved gives no error.
// https://discord.com/developers/docs/resources/webhook#execute-webhook
func discord(r *request) {
	if u, err := url.Parse(r.url); err == nil {
		query := u.Query()
		query.Set("wait", "true")
		u.RawQuery = query.Encode()
		r.url = u.String()
	}

	body := object{
		"allowed_mentions": object{"parse": []string{}},
		"embeds": []object{{
			"title": format.Clip(withoutMarkdown(r.message.Subject), 256), "url": r.message.Runbook,
			"description": format.Clip(withoutMarkdown(r.message.Markdown()), 4096),
			"color":       level(r.Notification, 0xd5351d, 0xc88600, 0x1d7457),
		}},
	}
	if r.Quiet() {
		const suppressNotifications = 1 << 12
		body["flags"] = suppressNotifications
	}
	r.body = body
}

// https://docs.slack.dev/messaging/formatting-message-text
func slack(r *request) {
	escape := strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;").Replace
	r.body = object{"text": "*" + escape(r.message.Subject) + "*\n" + escape(r.message.Markdown()), "unfurl_links": false}
}

// slackBot replies in the thread of the incident's first message. If an incident gets worse, the reply is also shown in
// the channel, because replies are easily missed. https://docs.slack.dev/reference/methods/chat.postMessage
func slackBot(r *request) {
	slack(r)
	r.header.Set("Authorization", "Bearer "+r.token)
	body := r.body.(object)
	body["channel"] = r.channel
	if r.Thread != "" {
		body["thread_ts"], body["reply_broadcast"] = r.Thread, r.Reason == alerts.Worse || r.Reason == alerts.Update
	}
}

// slackError matches the names of Slack's errors, such as channel_not_found.
var slackError = lazyregexp.New(`^[a-z_]{1,40}$`)

func slackThread(answer []byte) (string, error) {
	var a struct {
		OK        bool
		TS, Error string
	}
	if err := json.Unmarshal(answer, &a); err != nil || !a.OK {
		if slackError.MatchString(a.Error) {
			return "", errors.New("rejected by Slack: " + a.Error)
		}
		return "", errors.New("rejected by Slack")
	}
	return a.TS, nil
}

// teamsAnswer finds the error that the older connectors of Teams report with the status 200.
func teamsAnswer(answer []byte) (string, error) {
	if found := teamsError.Find(answer); found != nil {
		return "", errors.New("rejected by Teams: " + string(found))
	}
	return "", nil
}

var teamsError = lazyregexp.New(`endpoint returned HTTP error \d{3}`)

// teams sends the adaptive card that the workflow "Send webhook alerts to a channel" posts.
// https://learn.microsoft.com/en-us/connectors/teams/#adaptivecarditemschema
func teams(r *request) {
	blocks := []object{{
		"type": "TextBlock", "text": r.message.Subject, "weight": "Bolder", "size": "Medium", "wrap": true,
		"color": level(r.Notification, "Attention", "Warning", "Good"),
	}}
	for _, l := range r.message.Lines { // A TextRun is not read as Markdown.
		run := object{"type": "TextRun", "text": l.Text}
		if l.Command {
			run["fontType"] = "Monospace"
		}
		blocks = append(blocks, object{"type": "RichTextBlock", "inlines": []object{run}})
	}

	actions := []object{{"type": "Action.OpenUrl", "title": "Runbook", "url": r.message.Runbook}}
	if r.message.Page != "" {
		actions = append(actions, object{"type": "Action.OpenUrl", "title": "Incident page", "url": r.message.Page})
	}

	card := object{
		"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "msteams": object{"width": "Full"},
		"body":    blocks,
		"actions": actions,
	}
	r.body = object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}}}
}
