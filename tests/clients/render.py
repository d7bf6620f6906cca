"""Upload clip.mp4, render it with a title and download out.mp4."""

import os
import time
from pathlib import Path

import httpx
from framelane_client import AuthenticatedClient, models
from framelane_client.api.media import create_upload
from framelane_client.api.renders import create_render, get_render


def checked(result):
    if isinstance(result, models.Error):
        raise SystemExit(result.error.to_dict())
    return result


url, key = os.environ["FRAMELANE_URL"], os.environ["FRAMELANE_API_KEY"]
client = AuthenticatedClient(url, token=key, raise_on_unexpected_status=True)

request = models.UploadRequest(filename="clip.mp4", content_type="video/mp4")
upload = checked(create_upload.sync(client=client, body=request))
with open("clip.mp4", "rb") as file:
    httpx.put(upload.upload_url, headers=upload.headers.to_dict(), content=file, timeout=60).raise_for_status()

text = models.TextElement(type_="text", text="Hello", text_color="#ffcc00", duration=2)
elements = [
    models.VideoElement(type_="video", source_url=upload.source_url),
    models.SceneElement(type_="scene", z_index=1, elements=[models.SceneElement(type_="scene", elements=[text])]),
]
render = checked(create_render.sync(client=client, body=models.Composition(width=640, height=360, elements=elements)))
while render.status in ("queued", "processing"):
    time.sleep(1)
    render = checked(get_render.sync(render.id, client=client, wait=60))
if render.status != "completed":
    raise SystemExit(f"render {render.status}: {render.error}")

Path("out.mp4").write_bytes(httpx.get(render.output.url, timeout=60).raise_for_status().content)
