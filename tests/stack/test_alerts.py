"""The shipped rules in Prometheus, on an idle cluster. A pending alert counts as raised."""

import json
import time
from pathlib import Path

from host import CONFIG, DOC, SETTINGS, Installed, append, http, sh, until

ENVIRONMENT = "/etc/framelane/environment"


def summaries():
    alerts = http("http://127.0.0.1:9090/api/v1/alerts")["data"]["alerts"]
    # The disk is the host's, and a failed request counts for minutes.
    ignored = ("FramelaneDisk", "FramelaneStoreErrors", "FramelaneLoopFailing")
    return {alert["annotations"]["summary"] for alert in alerts if not alert["labels"]["alertname"].startswith(ignored)}


class Alerts(Installed):
    def monitor(self, *ports):
        targets = [f"127.0.0.1:{port}" for port in ports]
        config = {
            "global": {"scrape_interval": "5s", "evaluation_interval": "1s"},
            "rule_files": [f"{DOC}/config/monitoring/alerts.yaml"],
            "scrape_configs": [{"job_name": "videos", "static_configs": [{"targets": targets}]}],
        }
        Path("/etc/prometheus/prometheus.yml").write_text(json.dumps(config))
        sh("systemctl start prometheus")
        self.addCleanup(sh, "systemctl stop prometheus; rm -r /var/lib/prometheus/metrics2/*")
        until(lambda: http("http://127.0.0.1:9090/api/v1/query?query=framelane_ready")["data"]["result"])
        self.expect()

    def expect(self, *expected):
        """Exactly these alerts are raised, and stay so for two scrapes."""
        try:
            until(lambda: summaries() == set(expected), 120)
            time.sleep(11)
        finally:
            self.assertEqual(summaries(), set(expected))

    def test_the_only_server_dies(self):
        self.start()
        self.monitor(8080)
        sh("systemctl stop framelane")
        self.expect("No framelane server responds")

    def test_the_bucket_denies_access_or_is_read_only(self):
        self.run_unit("s3", "--property StandardOutput=truncate:/srv/s3.json /opt/s3 /srv/bucket")
        s3 = until(lambda: json.loads(Path("/srv/s3.json").read_text()))

        def set_policy(rule):
            forward = f"proxy_pass {s3['endpoint']}; proxy_set_header Host $http_host;"
            site = f"server {{ listen 127.0.0.1:9000; location / {{ {rule} {forward} }} }}"
            Path("/etc/nginx/conf.d/bucket.conf").write_text(site)
            sh("systemctl restart nginx")

        set_policy("")
        append(ENVIRONMENT, f"AWS_ACCESS_KEY_ID={s3['id']}\nAWS_SECRET_ACCESS_KEY={s3['secret']}")
        append(SETTINGS, '[storage]\nurl = "s3://media/a"\nendpoint = "http://127.0.0.1:9000"\nregion = "us-east-1"')
        self.start()
        self.monitor(8080)
        for rule in ["deny all;", "limit_except GET { deny all; }"]:
            set_policy(rule)
            self.expect("127.0.0.1:8080 is not ready: the object store is not writable")
            set_policy("")
            self.expect()

    def test_the_last_render_node_dies_unless_the_cluster_scales_to_zero(self):
        append(ENVIRONMENT, "FRAMELANE__CLUSTER__SECRET=" + sh("openssl rand -hex 32"))
        SETTINGS.write_text('roles = ["edge", "coordinator"]\n' + SETTINGS.read_text())
        append(SETTINGS, '[storage]\nurl = "file:///var/lib/framelane/objects"')
        self.run_unit(
            "node",
            f"""--uid framelane --service-type notify --property EnvironmentFile={ENVIRONMENT} \
            -E FRAMELANE__ADMIN__LISTEN=127.0.0.1:8081 -E 'FRAMELANE__CLUSTER__PEERS=["127.0.0.1:7900"]' \
            framelane serve {CONFIG} --roles render --data-dir /var/lib/framelane/render""",
        )
        self.start()
        self.monitor(8080, 8081)
        sh("systemctl kill --signal KILL node")
        self.expect("127.0.0.1:8080 is not ready: no render node is reachable", "127.0.0.1:8081 does not respond")
        append(SETTINGS, "[cluster]\nscale_to_zero = true")
        self.start()
        self.expect()
