#!/usr/bin/env python3
"""Lays texts out in Chromium and writes down where it puts them: chromium.json, which tests compare with.

In the repository's root, with chromium on the path: src/render/text/tests/chromium.py
"""

import html
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
FONTS = HERE.parents[3] / "config" / "fonts"
SIZE = 40

# In the order in which a missing character is looked for; those that the texts need.
FAMILIES = {
    "Inter": "inter/Inter-Regular.otf",
    "Noto Sans": "noto/NotoSans-Regular.ttf",
    "Noto Sans Arabic": "noto/NotoSansArabic-Regular.ttf",
    "Noto Sans Hebrew": "noto/NotoSansHebrew-Regular.ttf",
    "Noto Sans Devanagari": "noto/NotoSansDevanagari-Regular.ttf",
    "Noto Sans Thai": "noto/NotoSansThai-Regular.ttf",
    "Droid Sans Fallback": "droid/DroidSansFallbackFull.ttf",
    "NanumGothic": "nanum/NanumGothic-Regular.ttf",
    "Noto Sans Bengali": "noto/NotoSansBengali-Regular.ttf",
    "Noto Sans Georgian": "noto/NotoSansGeorgian-Regular.ttf",
    "Noto Sans Khmer": "noto/NotoSansKhmer-Regular.ttf",
    "Noto Sans Lao": "noto/NotoSansLao-Regular.ttf",
    "Noto Sans Myanmar": "noto/NotoSansMyanmar-Regular.ttf",
    "Noto Sans Tamil": "noto/NotoSansTamil-Regular.ttf",
    "Noto Sans Oriya": "noto/NotoSansOriya-Regular.ttf",
}

# Width of the box and text.
CASES = [
    (520, "The quick brown fox jumps over the lazy dog, AVATAR-like; “Tofu” costs 12.50 €/kg."),
    (520, "Ξεσκεπάζω την ψυχοφθόρα βδελυγμία με θάρρος."),
    (520, "Съешь же ещё этих мягких французских булок, да выпей чаю."),
    (520, "صِف خَلقَ خَودِ كَمِثلِ الشَمسِ إِذ بَزَغَت، يَحظى الضَجيعُ بِها!"),
    (520, "דג סקרן שט בים מאוכזב ולפתע מצא חברה (נחמדה)!"),
    (520, "ऋषियों को सताने वाले दुष्ट राक्षसों के राजा रावण का सर्वनाश।"),
    (520, "বিষণ্ন ঔদাসীন্যে ঊষাবৌদি বাংলাভাষায় প্রচলিত গল্পটি।"),
    (520, "யாதும் ஊரே யாவரும் கேளிர் தீதும் நன்றும் பிறர்தர வாரா."),
    (520, "ସବୁ ମନୁଷ୍ୟ ଜନ୍ମକାଳରୁ ସ୍ୱାଧୀନ ଓ ସେମାନଙ୍କର ମର୍ଯ୍ୟାଦା ସମାନ"),
    (520, "เป็นมนุษย์สุดประเสริฐเลิศคุณค่า กว่าบรรดาฝูงสัตว์เดรัจฉาน"),
    (520, "ມະນຸດທຸກຄົນເກີດມາມີກຽດສັກສີສິດທິເສລີພາບ"),
    # Ours has more compounds in its dictionary; here a line ends where both see a word's end.
    (520, "ភាសាខ្មែរគឺជាភាសាផ្លូវការរបស់កម្ពុជា"),
    (520, "လူတိုင်းသည်တူညီလွတ်လပ်သောဂုဏ်သိက္ခာဖြင့်"),
    (520, "天地玄黄，宇宙洪荒。日月盈昃，辰宿列张。寒来暑往，秋收冬藏。"),
    (520, "いろはにほへと、ちりぬるを。「我が世誰ぞ」常ならむ。コンピューター"),
    (520, "다람쥐 헌 쳇바퀴에 타고파. 키스의 고유조건은 입술끼리 만나야 하고."),
    (520, "ყველა ადამიანი იბადება თავისუფალი და თანასწორი."),
    (2000, "שלום!"),
    (2000, "He said “שלום (world)!” and left."),
    (2000, "מחיר: 12.50 ₪ (כולל מע״מ), iPhone 15 Pro!"),
    (2000, "السعر 1,250.75 دولار (USD) فقط!"),
    (2000, "Numbers: א 1-2-3 ב 50% ג +7."),
    (2000, "[עברית [English] עברית]"),
    (600, "In Hebrew שלום עולם means hello world, and مرحبا بالعالم too, יום טוב."),
]

SCRIPT = """
document.fonts.ready.then(async () => {
  await Promise.all([...document.fonts].map((font) => font.load()));
  const clusters = new Intl.Segmenter("en", {granularity: "grapheme"});
  const results = [...document.querySelectorAll("p")].map((p) => {
    const node = p.firstChild, range = document.createRange(), seen = [];
    let character = 0;
    for (const {segment, index} of clusters.segment(node.data)) {
      range.setStart(node, index);
      range.setEnd(node, index + segment.length);
      const rect = range.getClientRects()[0];
      if (segment.trim() && rect) seen.push([character, rect.left, rect.right, rect.top]);
      character += [...segment].length;
    }
    return seen;
  });
  const pre = document.createElement("pre");
  pre.textContent = JSON.stringify(results);
  document.body.replaceChildren(pre);
});
"""


def page():
    faces = "".join(
        f"@font-face{{font-family:'{name}';src:url('fonts/{file}')}}"
        for name, file in FAMILIES.items()
    )
    names = ",".join(f"'{name}'" for name in FAMILIES)
    style = (
        f"p{{font:{SIZE}px/2 {names};white-space:pre-wrap;unicode-bidi:plaintext;"
        "text-align:left;margin:0;text-rendering:geometricPrecision}"
    )
    texts = "".join(
        f'<p style="width:{width}px">{html.escape(text)}</p>' for width, text in CASES
    )
    return (
        f"<!doctype html><meta charset=utf-8><style>{faces}{style}</style>"
        f"<body>{texts}<script>{SCRIPT}</script>"
    )


def lines(seen):
    """Characters by line; of each its number and its left edge, from the line's first ink."""
    rows = {}
    for character, left, right, top in seen:
        # Fonts of one line have boxes of different heights.
        rows.setdefault(round(top / (SIZE * 2)), []).append((character, left, right))
    found = []
    for _, row in sorted(rows.items()):
        start = min(left for _, left, _ in row)
        row.sort(key=lambda one: one[1])
        found.append(
            {
                "width": round(max(right for _, _, right in row) - start, 2),
                "characters": [[number, round(left - start, 2)] for number, left, _ in row],
            }
        )
    return found


def main():
    browser = shutil.which("chromium") or sys.exit("chromium is not on the path")
    parent = None
    # A snap has a private /tmp, and may not be able to read the checkout.
    if pathlib.Path("/snap/bin/chromium").is_file():
        parent = pathlib.Path.home() / "snap/chromium/common"
        parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=parent) as directory:
        shutil.copytree(FONTS, pathlib.Path(directory) / "fonts")
        file = pathlib.Path(directory) / "page.html"
        file.write_text(page(), encoding="utf-8")
        flags = [
            "--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
            "--disable-background-networking", "--disable-component-update", "--disable-sync",
            "--allow-file-access-from-files", "--font-render-hinting=none",
            "--virtual-time-budget=20000", f"--user-data-dir={directory}/profile", "--dump-dom",
        ]  # fmt: skip
        if hasattr(os, "geteuid") and os.geteuid() == 0:
            flags.append("--no-sandbox")
        command = [browser, *flags, file.as_uri()]
        dom = subprocess.run(command, check=True, capture_output=True, timeout=120).stdout
    result = re.search(r"<pre>(.*?)</pre>", dom.decode(), re.DOTALL)
    if not result:
        sys.exit("Chromium did not lay the page out")
    laid_out = json.loads(html.unescape(result[1]))
    texts = [
        {"text": text, "width": width, "lines": lines(seen)}
        for (width, text), seen in zip(CASES, laid_out, strict=True)
    ]
    with open(HERE / "chromium.json", "w", encoding="utf-8") as file:
        rows = ",\n".join(json.dumps(one, ensure_ascii=False) for one in texts)
        file.write(f'{{"size": {SIZE}, "texts": [\n{rows}\n]}}\n')


if __name__ == "__main__":
    main()
