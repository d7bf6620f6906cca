#!/usr/bin/env bash
# Regenerates the example media, except the logo and the WebP photos, with ffmpeg, espeak-ng and framelane.
set -euo pipefail
cd "$(dirname "$0")"
ffmpeg() { command ffmpeg -v error -y "$@"; }

cp ../../../tests/media/bigbuckbunny.mp4 clip.mp4
ffmpeg -ss 0.6 -i clip.mp4 -frames:v 1 -q:v 5 photo-1.jpg
ffmpeg -ss 2.8 -i clip.mp4 -frames:v 1 -q:v 4 -vf crop=800:450:60:20 photo-2.jpg
ffmpeg -i clip.mp4 -frames:v 1 -q:v 4 -vf crop=704:396:576:90 photo-3.jpg

# A plucked arpeggio and bass over C, G, Am, F at 120 BPM.
bar='mod(floor(t/2),4)'
step='mod(floor(t*4),4)'
root="130.81*2^((-5*eq($bar,1)-3*eq($bar,2)-7*eq($bar,3))/12)"
note="2*$root*2^(((4-eq($bar,2))*eq($step,1)+7*eq($step,2)+12*eq($step,3))/12)"
pluck() { echo "(sin(2*PI*$1*t)+0.3*sin(4*PI*$1*t))*min(mod(t,$2)*200,1)*(1-mod(t,$2)/$2)^2"; }
ffmpeg -f lavfi -i "aevalsrc='0.3*$(pluck "$note" 0.25)+0.3*$(pluck "$root" 1)':d=16:s=48000" \
    -af aecho=0.9:0.9:375:0.3 -t 16 -b:a 64k music.mp3

espeak-ng -m -v en-gb -s 150 --stdout 'Morning comes to the meadow. <break time="1200ms"/>
    A big rabbit wakes and stretches. <break time="1200ms"/> It is going to be a fine day.' |
    ffmpeg -i - -b:a 32k voice-over.mp3

say() { espeak-ng -m -v en-gb -s 155 --stdout "$2" | ffmpeg -i - -b:a 32k "$1"; }
say question-1.mp3 'What is the capital of Australia? <break time="1500ms"/>'

framelane speak "Most plants don't die of neglect. They die of too much attention. So put the watering can down." \
    --voice en_US-ljspeech-medium -o episode.wav --captions episode.vtt
ffmpeg -i episode.wav -b:a 64k episode.mp3
rm episode.wav
# Each cue lasts until the next one, so that the audiogram's card is never empty.
tac episode.vtt | awk -v end=00:00:06.700 '$2 == "-->" { $3 = end; end = $1 } 1' | tac >held.vtt
mv held.vtt episode.vtt

ffmpeg -i clip.mp4 -i ../../../tests/media/speech.opus -map 0:v -map 1:a -t 10.5 -r 25 \
    -vf 'setpts=2*PTS,crop=904:720:0:0,setsar=1' -crf 30 -preset slow -colorspace bt709 -b:a 48k talk.mp4

# A 9-point teal and orange LUT with an S-curve.
awk 'function curve(v) { v = v < 0 ? 0 : v > 1 ? 1 : v; return 0.6 * v + 0.4 * v * v * (3 - 2 * v) }
BEGIN {
    print "TITLE \"Teal and orange\"\nLUT_3D_SIZE 9"
    for (b = 0; b <= 1; b += 0.125) for (g = 0; g <= 1; g += 0.125) for (r = 0; r <= 1; r += 0.125) {
        warm = 0.2126 * r + 0.7152 * g + 0.0722 * b - 0.4
        printf "%.4f %.4f %.4f\n", curve(0.7 * r + 0.3 * g + 0.3 * warm), curve(0.8 * g + 0.2 * b + 0.03), curve(0.8 * b + 0.2 * g - 0.25 * warm)
    }
}' >teal-orange.cube

framelane render - -o green-screen.mp4 <<'JSON'
{"width": 640, "height": 360, "background_color": "#10c030", "elements": [
  {"type": "text", "text": "SUBSCRIBE 🔔", "duration": 4, "font_size": 64, "font_weight": 800,
   "background": true, "background_color": "#e11d48", "x_padding": 36, "y_padding": 20, "border_radius": 28,
   "motion": [{"type": "bounce"}]}]}
JSON

framelane render - -o screen.mp4 <<'JSON'
{"width": 1920, "height": 1080, "duration": 14, "background_color": "#eef2f7", "encoding": {"crf": 24, "speed": "slow"}, "elements": [
  {"type": "text", "text": "Export your data", "duration": "end", "x": 640, "x_anchor": 0, "y": 250, "width": "auto",
   "font_size": 56, "font_weight": 700, "text_color": "#0f172a"},
  {"type": "text", "text": "Send the archive to", "duration": "end", "x": 640, "x_anchor": 0, "y": 370, "width": "auto",
   "font_size": 28, "text_color": "#475569"},
  {"type": "text", "text": "billing@example.com", "time": 1, "duration": "end", "x": 664, "x_anchor": 0, "y": 440,
   "width": "auto", "font_size": 34, "text_color": "#0f172a", "animation_preset": "typewriter"},
  {"type": "text", "text": "Start export", "duration": "end", "x": 800, "y": 570, "font_size": 32, "font_weight": 600},
  {"type": "text", "time": 4, "duration": "end", "x": 640, "x_anchor": 0, "y": 700, "width": "auto", "text_align": "left",
   "font_size": 28, "text_color": "#475569", "counter": {"to_value": 100, "prefix": "Exported ", "suffix": " %", "length": 8}},
  {"type": "text", "text": "Done. Check your inbox.", "time": 12, "duration": "end", "x": 640, "x_anchor": 0, "y": 830,
   "width": "auto", "font_size": 34, "font_weight": 600, "text_color": "#15803d", "motion": [{"type": "fade", "duration": 0.3}]},
  {"type": "text", "text": "Overview\nProjects\nMembers\nBilling\nExport", "duration": "end", "x": 60, "x_anchor": 0, "y": 140,
   "y_anchor": 0, "width": 260, "text_align": "left", "font_size": 30, "leading": 2.2, "text_color": "#cbd5e1"},
  {"type": "shape", "shape": "ellipse", "duration": 5, "z_index": 2, "width": 34, "height": 34, "fill": "#0f172a66", "keyframes": {
    "x": [{"time": 0, "value": 1500}, {"time": 0.9, "value": 1300, "easing": "ease_out"}, {"time": 3, "value": 1300},
          {"time": 3.8, "value": 900, "easing": "ease_in_out"}],
    "y": [{"time": 0, "value": 800}, {"time": 0.9, "value": 445, "easing": "ease_out"}, {"time": 3, "value": 445},
          {"time": 3.8, "value": 580, "easing": "ease_in_out"}]}},
  {"type": "shape", "shape": "rectangle", "time": 4, "duration": "end", "x": 640, "x_anchor": 0, "y": 750, "height": 16,
   "corner_radius": 1, "fill": "#2563eb", "keyframes": {"width": [{"time": 0, "value": 0}, {"time": 8, "value": 960}]}},
  {"type": "shape", "shape": "rectangle", "duration": "end", "x": 800, "y": 570, "width": 320, "height": 76,
   "corner_radius": 0.35, "fill": "#2563eb"},
  {"type": "shape", "shape": "rectangle", "duration": "end", "x": 1120, "y": 440, "width": 960, "height": 76,
   "corner_radius": 0.35, "stroke": "#94a3b8", "stroke_width": 2},
  {"type": "shape", "shape": "rectangle", "duration": "end", "x": 1120, "width": 1140, "height": 780, "corner_radius": 0.06},
  {"type": "shape", "shape": "rectangle", "duration": "end", "x": 170, "width": 340, "fill": "#0f172a"}]}
JSON
