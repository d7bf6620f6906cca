"""Store a template, render it for two rows, and verify the batch's webhook."""

import os
from http.server import BaseHTTPRequestHandler, HTTPServer

from framelane_client import AuthenticatedClient, models
from framelane_client.api.batches import create_batch, list_batch_rows
from framelane_client.api.projects import create_project
from framelane_client.api.webhooks import create_webhook
from standardwebhooks import Webhook

events = []


class Receiver(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        events.append(Webhook(endpoint.secret).verify(body, dict(self.headers)))
        self.send_response(204)
        self.end_headers()


receiver = HTTPServer(("127.0.0.1", 0), Receiver)
client = AuthenticatedClient(os.environ["FRAMELANE_URL"], token=os.environ["FRAMELANE_API_KEY"])
hook = {"url": f"http://127.0.0.1:{receiver.server_port}/", "events": ["batch.completed"]}
endpoint = create_webhook.sync(client=client, body=models.WebhookRequest.from_dict(hook))

template = {"variables": {"name": {"type": "text"}}, "elements": [{"type": "text", "text": "{{name}}", "duration": 1}]}
project = create_project.sync(client=client, body=models.ProjectRequest.from_dict({"render_request": template}))
request = models.BatchRequest.from_dict({"project_id": project.id, "rows": [{"name": "Ana"}, {"name": "Bo"}]})
batch = create_batch.sync(client=client, body=request)

receiver.handle_request()
assert [(event["type"], event["data"]["object"]["id"]) for event in events] == [("batch.completed", batch.id)]
rows = list_batch_rows.sync(batch.id, client=client).data
assert len({row.render.output.sha256 for row in rows}) == 2
