"""The example workflows in n8n."""

import json
import urllib.request
import uuid
from pathlib import Path

from host import DOC, SETTINGS, Installed, append, http, sh, until

N8N = "http://127.0.0.1:5678"
DISABLED = "DIAGNOSTICS VERSION_NOTIFICATIONS TEMPLATES DYNAMIC_BANNERS COMMUNITY_PACKAGES VERIFIED_PACKAGES"
VARIABLES = [
    "PATH=/opt/tools/conda/bin:/usr/bin",
    "NODE_EXTRA_CA_CERTS=/etc/ssl/certs/framelane.pem",
    "DB_TYPE=postgresdb",
    "DB_POSTGRESDB_HOST=/run/postgresql",
    "N8N_LISTEN_ADDRESS=127.0.0.1",
    f"WEBHOOK_URL={N8N}",
    "N8N_SECURE_COOKIE=false",
    "N8N_DISABLED_MODULES=mcp-registry",
    "N8N_LICENSE_AUTO_RENEW_ENABLED=false",
    "AWS_EC2_METADATA_DISABLED=true",
    "METADATA_SERVER_DETECTION=none",
    *(f"N8N_{name}_ENABLED=false" for name in DISABLED.split()),
]
TEMPLATE = {
    "width": 160,
    "height": 90,
    "variables": {"name": {"type": "text"}, "price": {"type": "number"}, "photo": {"type": "url"}},
    "elements": [
        {"type": "text", "text": "{{name}}: {{price}}", "font_size": 12, "duration": 0.2},
        {"type": "image", "source_url": "{{photo}}", "duration": 0.2},
    ],
}


def items(result, node):
    return result["runData"][node][-1]["data"]["main"][0]


class Workflows(Installed):
    def setUp(self):
        super().setUp()
        append(SETTINGS, '[media]\nallow_private_networks = true\n[speech]\ndirectory = "/opt/tools/models"')
        self.start()
        sh("sudo -iu postgres createdb n8n")
        self.run_unit("n8n", f"--uid postgres -E {' -E '.join(VARIABLES)} /opt/tools/node_modules/.bin/n8n")
        self.run_unit("media", f"python3 -m http.server -b 127.0.0.1 -d {DOC}/docs/examples/media 8000")
        browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor()).open

        def rest(path, body=None):
            return http(f"{N8N}/rest{path}", body, opener=browser)["data"]

        until(lambda: rest("/settings"), 600)
        owner = {"email": "test@example.com", "firstName": "Test", "lastName": "Test", "password": f"A1{uuid.uuid4()}"}
        rest("/owner/setup", owner)
        key = rest("/api-keys", {"label": "test", "expiresAt": None, "scopes": rest("/api-keys/scopes")})
        self.headers = {"X-N8N-API-KEY": key["rawApiKey"]}
        self.credential = rest("/credentials", {"name": "key", "type": "httpBearerAuth", "data": {"token": self.key}})

    def execute(self, text, file):
        """Imports a workflow, submits its form, and returns the execution's result."""
        workflow = json.loads(text)
        for node in workflow["nodes"]:
            # The editor adds these.
            node["webhookId"] = str(uuid.uuid4())
            if "genericAuthType" in node["parameters"]:
                node["credentials"] = {"httpBearerAuth": {"id": self.credential["id"], "name": "key"}}
        created = http(f"{N8N}/api/v1/workflows", workflow, self.headers)
        http(f"{N8N}/api/v1/workflows/{created['id']}/activate", {}, self.headers)
        sh(f"curl -fsS --retry 5 --retry-all-errors -F field-0=@{file} {N8N}/form/{workflow['nodes'][0]['webhookId']}")

        def ended():
            page = http(f"{N8N}/api/v1/executions?workflowId={created['id']}", None, self.headers)
            return [execution for execution in page["data"] if execution["status"] in ("success", "error")]

        [execution] = until(ended, 900)
        full = http(f"{N8N}/api/v1/executions/{execution['id']}?includeData=true", None, self.headers)
        return full["data"]["resultData"]

    def test_both(self):
        project = self.api("/v1/projects", {"render_request": TEMPLATE})["id"]
        sheet = (DOC / "docs/examples/n8n/sheet.json").read_text().replace("PROJECT_ID", project)
        caption = (DOC / "docs/examples/n8n/caption.json").read_text()
        rows = [f"Café {row},{row}.50,http://127.0.0.1:8000/photo-1.jpg" for row in range(1, 301)]

        def render(workflow, lines):
            Path("/srv/rows.csv").write_text("\n".join(["Name,Price,Photo", *lines]), "utf-8-sig")
            return self.execute(workflow, "rows.csv")

        with self.subTest("300 rows, one of which fails"):
            rows[216] += ".missing"
            result = render(sheet, rows)
            self.assertRegex(result["error"]["message"], r"^1 not rendered\. Row 217: .*404", result["error"])
            videos = [item["json"] for item in items(result, "Videos")]
            self.assertEqual([video["row"] for video in videos], [row for row in range(1, 301) if row != 217])
            sh(f"curl -fsS -o last.mp4 '{videos[-1]['url']}' && framelane probe last.mp4")

        with self.subTest("an invalid row, without the webhook"):
            polling = sheet.replace(", webhook_url: $execution.resumeUrl", "")
            result = render(polling, [rows[0], rows[1].replace("2.50", "free")])
            self.assertRegex(result["error"]["message"], r"^1 not rendered\. Row 2: .*price", result["error"])
            self.assertEqual(len(items(result, "Videos")), 1)

        with self.subTest("a captioned upload"):
            result = self.execute(caption, f"{DOC}/docs/examples/media/talk.mp4")
            self.assertIsNone(result.get("error"))
            self.assertEqual(items(result, "Wait")[0]["json"]["body"]["type"], "batch.completed")
            self.assertEqual(items(result, "Download")[0]["binary"]["data"]["mimeType"], "video/mp4")
