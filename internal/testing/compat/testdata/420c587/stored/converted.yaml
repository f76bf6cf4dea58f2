# The release had quorumwatch.yaml, whose key alerts.webhooks is refused today. This is that file after the changelog's step.
alerts:
  receivers:
    - type: webhook
      name: webhook 1
      url: "http://127.0.0.1:18650/"
      template_file: webhook.tmpl
      headers: [{name: Content-Type, value: application/json}]
      min_severity: critical
web:
  listen: ":8412"
