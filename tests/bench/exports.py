"""Dry runs of an export with three computed columns, and of a workbook, against the same values as clean CSV."""

import io
import json
import re
import zipfile
from concurrent.futures import ThreadPoolExecutor
from datetime import date, timedelta
from pathlib import Path
from statistics import median
from urllib.parse import urlencode

import sources
from server import serve

ROWS = 10_000
MAX_RATIO = 1.5
# For the noise between two builds.
MAX_FORMER_RATIO = 1.05
TEMPLATE = Path(__file__).with_name("batch-template.json")
COLUMNS = [
    "name={{ first_name }} {{ last_name|upper }}",
    "km={{ row['Distance (m)'] / 1000 }}",
    "moments.1.photo={{ images|split(' ')|first }}",
]
FORMATS = ["General", r"\$#,##0.00", r"mmmm\ d\,\ yyyy"]
XLSX = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
# A binary, its rows and their `columns`.
Side = tuple[Path, str | bytes, list[str]]


def files() -> tuple[str, str]:
    export = ["First name,Last name,Distance (m),Images,moments.1.caption"]
    cleaned = ["name,km,moments.1.photo,moments.1.caption"]
    for number in range(ROWS):
        photo = f"https://example.com/{number}.jpg"
        export.append(f"Viewer,no{number},{number * 10},{photo} {photo}?back,A caption")
        cleaned.append(f"Viewer NO{number},{number / 100},{photo},A caption")
    return "\n".join(export), "\n".join(cleaned)


def priced() -> tuple[bytes, str]:
    """A workbook whose captions are a formatted price and date, and its export as shown."""
    header = "name,km,moments.1.photo,moments.1.caption,moments.2.photo,moments.2.caption"
    stored, shown = [header], [header]
    for number in range(ROWS):
        photo = f"https://example.com/{number}.jpg"
        start = f"Viewer {number},{number / 100},{photo}"
        price, day = 1000 + number / 4, date(2026, 1, 1) + timedelta(number % 1000)
        stored.append(f"{start},{price}~1,{photo},{46023 + number % 1000}~2")
        shown.append(f'{start},"${price:,.2f}",{photo},"{day:%B} {day.day}, {day.year}"')
    return workbook("\n".join(stored)), "\n".join(shown)


def workbook(csv: str) -> bytes:
    """With shared strings, as Excel writes them. A number may end with `~` and its style."""
    strings: dict[str, int] = {}

    def cell(text: str) -> str:
        if text[0].isdigit():
            value, _, style = text.partition("~")
            return f'<c s="{style or 0}"><v>{value}</v></c>'
        return f'<c t="s"><v>{strings.setdefault(text, len(strings))}</v></c>'

    rows = "".join(f"<row>{''.join(map(cell, line.split(',')))}</row>" for line in csv.splitlines())
    kinds = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
    link = '<Relationships><Relationship Id="a" Type="{}/{}" Target="{}"/></Relationships>'
    codes = "".join(f'<numFmt numFmtId="{200 + index}" formatCode="{code}"/>' for index, code in enumerate(FORMATS))
    styles = "".join(f'<xf numFmtId="{200 + index}"/>' for index in range(len(FORMATS)))
    parts = {
        "xl/styles.xml": f"<styleSheet><numFmts>{codes}</numFmts><cellXfs>{styles}</cellXfs></styleSheet>",
        "_rels/.rels": link.format(kinds, "officeDocument", "xl/workbook.xml"),
        "xl/_rels/workbook.xml.rels": link.format(kinds, "worksheet", "worksheets/a.xml"),
        "xl/workbook.xml": f'<workbook xmlns:r="{kinds}"><sheets><sheet name="A" r:id="a"/></sheets></workbook>',
        "xl/worksheets/a.xml": f"<worksheet><sheetData>{rows}</sheetData></worksheet>",
        "xl/sharedStrings.xml": f"<sst>{''.join(f'<si><t>{text}</t></si>' for text in strings)}</sst>",
    }
    file = io.BytesIO()
    with zipfile.ZipFile(file, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in parts.items():
            archive.writestr(name, content)
    return file.getvalue()


def dry_run(media: Path, binary: Path, rows: str | bytes, columns: list[str]) -> tuple[float, float]:
    """The CPU seconds, and the peak RSS of a new server in MiB."""
    template = json.loads(TEMPLATE.read_text().replace("media/", "https://example.com/"))
    with serve(binary, media) as server:
        project = json.loads(server.request("/v1/projects", json.dumps({"render_request": template}).encode()))
        query = urlencode({"project_id": project["id"], "dry_run": "true", "column": columns}, doseq=True)
        process = Path(f"/proc/{server.pid}")
        before = server.processes()[process]
        body, content_type = (rows, XLSX) if isinstance(rows, bytes) else (rows.encode(), "text/csv")
        result = json.loads(server.request(f"/v1/batches?{query}", body, content_type))
        cpu = server.processes()[process] - before
        peak = int(re.findall(r"VmHWM:\s+(\d+)", (process / "status").read_text())[0]) / 1024
    if not result["valid"] or result["row_count"] != ROWS:
        raise RuntimeError(f"invalid rows: {result}")
    return cpu, peak


def compare(title: str, sides: list[Side], media: Path, pairs: int, bound: float) -> bool:
    """Both sides run concurrently, because a shared machine's speed drifts by more than the bound."""
    with ThreadPoolExecutor() as pool:
        runs = [list(pool.map(lambda side: dry_run(media, *side), sides)) for _ in range(pairs)]
    ratios = []
    for index, unit in enumerate(["CPU s", "MiB"]):
        ratios.append(median(ours[index] / theirs[index] for ours, theirs in runs))
        figures = " / ".join(f"{median(run[index] for run in side):.2f}" for side in zip(*runs, strict=True))
        print(f"{title}: {figures} {unit}, ratio {ratios[-1]:.2f} (bound {bound})", flush=True)
    return max(ratios) <= bound


def measure(binary: Path, media: Path, pairs: int, former: Path | None) -> bool:
    """Returns whether all figures are within their bounds."""
    sources.copy_originals(media)
    export, cleaned = files()
    plain: Side = (binary, cleaned, [])
    results = [compare("Computed / cleaned", [(binary, export, COLUMNS), plain], media, pairs, MAX_RATIO)]
    results.append(compare("Workbook / CSV", [(binary, rows, []) for rows in priced()], media, pairs, MAX_RATIO))
    if former:
        sides: list[Side] = [plain, (former, cleaned, [])]
        results.append(compare("Cleaned / former build", sides, media, pairs, MAX_FORMER_RATIO))
    return all(results)
