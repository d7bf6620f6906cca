"""The package under systemd, behind each proxy."""

import socket
import time
import urllib.request
from pathlib import Path

from host import CONFIG, DOC, SETTINGS, TITLE, URL, Installed, append, http, sh, until


def unit(name):
    return sh(f"systemctl show --value --property {name} framelane")


class Service(Installed):
    def test_commands_of_root_close_the_service_and_keep_it_working(self):
        self.assertIn(CONFIG, sh("framelane keys list 2>&1"))
        sh(f"sudo framelane rotate-signing-key {CONFIG}")
        self.start()
        with self.assertRaisesRegex(OSError, "401"):
            http(f"{URL}/v1/renders")
        self.assertEqual(self.output(self.submit(TITLE))["duration"], 1)

    def test_only_invalid_settings_end_the_restarts(self):
        with socket.create_server(("127.0.0.1", 8080)):
            sh("! systemctl start framelane")
            until(lambda: int(unit("NRestarts")) > 6)
        until(lambda: http(f"{URL}/readyz"))
        append(SETTINGS, "lissten = 1")
        sh("! systemctl restart framelane")
        time.sleep(5)
        self.assertEqual([unit("ActiveState"), unit("ExecMainStatus")], ["failed", "78"])

    def test_an_upgrade_during_a_render(self):
        # An earlier version cannot open this one's state.
        sh("rm -r /var/lib/framelane/*; dpkg --force-confold -i /opt/former.deb; systemctl daemon-reload")
        self.key = sh(f"sudo -u framelane framelane keys create {CONFIG}")
        self.start()
        text = {"type": "text", "text": "Hello", "duration": 300, "motion": [{"type": "rotate_cw", "duration": 300}]}
        path = self.submit({"width": 1280, "height": 720, "elements": [text]})
        until(lambda: self.api(path)["progress"] > 0.05)
        process = unit("MainPID")
        sh("dpkg --force-unsafe-io --force-confold -i /opt/package.deb")
        self.assertNotIn(unit("MainPID"), [process, "0"])
        self.assertEqual(until(lambda: self.api(path))["status"], "processing")
        self.assertEqual(self.output(path)["duration"], 300)

    def test_a_scheduled_backup_is_restored(self):
        append("/etc/framelane/environment", "FRAMELANE__CLUSTER__SECRET=" + sh("openssl rand -hex 32"))
        self.start()
        before = self.submit(TITLE)
        self.output(before)
        sh("systemctl start framelane-backup.service")
        after = self.submit(TITLE)
        sh(f"""systemctl stop framelane
               set -a; . /etc/framelane/environment; set +a
               framelane cluster restore /var/lib/framelane-backups/*.backup --replace {CONFIG}""")
        self.start()
        self.output(before)
        with self.assertRaisesRegex(OSError, "404"):
            self.api(after)
        self.output(self.submit(TITLE))

    def test_nginx(self):
        self.check_proxy()

    def test_caddy(self):
        tls = "tls /etc/ssl/certs/framelane.pem /etc/ssl/private/framelane.key"
        site = (DOC / "config/proxy/Caddyfile").read_text().replace(".com {", ".com {\n" + tls)
        Path("/srv/Caddyfile").write_text(site)
        sh("systemctl stop nginx")
        self.run_unit("caddy", "/opt/tools/conda/bin/caddy run --config /srv/Caddyfile")
        self.check_proxy()

    def check_proxy(self):
        sh("rm -r /var/lib/framelane/*; head -c 3M /dev/zero >zeros")
        self.start()
        status = "curl -s -o /dev/null -w '%{http_code}'"
        self.assertEqual(sh(f"{status} {URL}/admin/v1/keys"), "401")
        self.assertEqual(sh(f"{status} {URL}/metrics"), "404")
        upload = http(f"{URL}/v1/uploads", {"content_type": "audio/mpeg"})
        put = f"{status} '{upload['upload_url']}' -T"
        for _ in range(20):
            self.assertEqual(sh(f"{put} zeros -H 'Content-Type: image/png' || true"), "415")
        sh(f"{put} {DOC}/docs/examples/media/voice-over.mp3 -H 'Content-Type: application/octet-stream' -f")
        request = {"output_format": "wav", "elements": [{"type": "audio", "source_url": upload["source_url"]}]}
        batch = f"{URL}/v1/batches/" + http(f"{URL}/v1/batches", {"render_request": request, "rows": [{}]})["id"]
        until(lambda: http(batch)["finished_at"])
        with urllib.request.urlopen(f"{batch}/download") as archive:
            self.assertGreater(len(archive.read()), 1_000_000)
        for output in Path("/var/lib/framelane/objects").rglob("*.wav"):
            output.write_bytes(output.read_bytes()[:-6] + b"damage")
        sh(f"! curl -fsSL -o archive.zip {batch}/download")
