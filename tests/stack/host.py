"""The container's services, set up as the manual says."""

import contextlib
import json
import subprocess
import time
import unittest
import urllib.error
import urllib.request
from pathlib import Path

DOC = Path("/usr/share/doc/framelane")
SETTINGS = Path("/etc/framelane/framelane.toml")
CONFIG = f"--config {SETTINGS}"
URL = "https://render.example.com"
TITLE = {"width": 320, "height": 180, "elements": [{"type": "text", "text": "Hello", "duration": 1}]}

if not Path("/opt/package.deb").exists():
    raise SystemExit("These tests erase the service's data. Run them in their container, with `make stack-test`.")


def sh(line):
    done = subprocess.run(["bash", "-ec", line], cwd="/srv", capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, f"{line}: {done.stdout}{done.stderr}"
    return done.stdout.strip()


def until(condition, seconds=180):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, json.JSONDecodeError):
            if result := condition():
                return result
        time.sleep(0.5)
    result = condition()
    assert result, "timed out"
    return result


def http(url, body=None, headers=None, opener=urllib.request.urlopen):
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, data, {"Content-Type": "application/json", **(headers or {})})
    try:
        with opener(request, timeout=90) as response:
            return json.load(response)
    except urllib.error.HTTPError as error:
        raise OSError(f"{url}: {error.code} {error.read()}") from None


def append(file, text):
    with open(file, "a") as opened:
        opened.write(text + "\n")


def trust_certificate():
    if not Path("/etc/ssl/private/framelane.key").exists():
        sh("""openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=render.example.com \
              -addext subjectAltName=DNS:render.example.com -keyout /etc/ssl/private/framelane.key \
              -out /usr/local/share/ca-certificates/framelane.crt && update-ca-certificates""")


class Installed(unittest.TestCase):
    """Each test gets a fresh installation behind nginx, which has not started yet."""

    def setUp(self):
        trust_certificate()
        sh("dpkg --force-unsafe-io -i /opt/package.deb")
        self.addCleanup(sh, "systemctl stop framelane; dpkg -P framelane; rm -rf /var/lib/framelane*/*")
        sh(f"cp {DOC}/config/proxy/nginx.conf /etc/nginx/conf.d/framelane.conf; systemctl restart nginx")
        append(SETTINGS, f'public_url = "{URL}"\nconnections_per_peer = 0')
        advice = next(line for line in SETTINGS.read_text().splitlines() if "keys create" in line)
        self.admin_key = sh(advice.lstrip("# "))
        self.key = sh(f"sudo framelane keys create {CONFIG}")

    def start(self):
        sh("systemctl restart framelane")
        until(lambda: http(f"{URL}/readyz"))

    def run_unit(self, name, command):
        sh(f"systemd-run --collect --unit {name} {command}")
        self.addCleanup(sh, f"systemctl stop {name} || true")

    def api(self, path, body=None):
        return http(URL + path, body, {"Authorization": f"Bearer {self.key}"})

    def submit(self, composition):
        return "/v1/renders/" + self.api("/v1/renders", composition)["id"]

    def output(self, path):
        """The probe of a render's downloaded file."""
        until(lambda: self.api(f"{path}?wait=60")["finished_at"], 600)
        render = self.api(path)
        self.assertEqual(render["status"], "completed", render)
        urllib.request.urlretrieve(render["output"]["url"], "/srv/output")
        return json.loads(sh("framelane probe --json output"))
