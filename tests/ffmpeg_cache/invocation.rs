//! What a command line of ffmpeg or ffprobe reads and writes.

use std::fs::File;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

/// Formats, extensions and options that involve files which the command line does not name.
const INDIRECT: [&str; 9] = [
    "concat", "dash", "ffconcat", "hls", "m3u8", "mpd", "segment", "tee", "-pass",
];

/// A command whose inputs and outputs are all known.
pub(super) struct Invocation<'a> {
    program: PathBuf,
    /// The arguments, with extensions in place of paths, which are temporary.
    options: Vec<&'a str>,
    inputs: Vec<&'a Path>,
    pub(super) reads_stdin: bool,
    pub(super) output: Option<&'a Path>,
}

impl<'a> Invocation<'a> {
    /// `None` if the command may use a URL, a file in a filter, a playlist or a second output.
    pub(super) fn parse(program: &str, arguments: &'a [String]) -> Option<Self> {
        let is_probe = program.ends_with("ffprobe");
        let mut invocation = Self {
            program: locate(program)?,
            options: Vec::new(),
            inputs: Vec::new(),
            reads_stdin: false,
            output: None,
        };
        for (index, argument) in arguments.iter().enumerate() {
            let path = Path::new(argument);
            let extension = path.extension().unwrap_or_default().to_str()?;
            let is_input = is_probe || index > 0 && arguments[index - 1] == "-i";
            let is_last = index + 1 == arguments.len();
            let option: &str = if argument == "-" || argument.starts_with("pipe:") {
                invocation.reads_stdin |= is_input;
                argument
            } else if is_input && path.is_file() {
                invocation.inputs.push(path);
                extension
            } else if !is_input && is_last && !argument.starts_with('-') && !argument.contains('%')
            {
                invocation.output = Some(path);
                extension
            } else if may_name_file(argument) {
                return None;
            } else {
                argument
            };
            if INDIRECT.contains(&option) {
                return None;
            }
            invocation.options.push(option);
        }
        Some(invocation)
    }

    /// The name of its cache entry. The program's size and modification time stand for its version.
    pub(super) fn key(&self, stdin: &File) -> io::Result<String> {
        let build = self.program.metadata()?;
        let mut hasher = DefaultHasher::new();
        (&self.program, build.len(), build.modified()?, &self.options).hash(&mut hasher);
        hash_content(stdin, &mut hasher)?;
        for input in &self.inputs {
            hash_content(&File::open(input)?, &mut hasher)?;
        }
        Ok(format!("{:016x}", hasher.finish()))
    }
}

fn locate(program: &str) -> Option<PathBuf> {
    std::env::split_paths(&std::env::var_os("PATH")?)
        .map(|directory| directory.join(program))
        .find(|path| path.is_file())
}

/// Whether `argument` has a file extension, or a slash that is no division.
fn may_name_file(argument: &str) -> bool {
    argument.starts_with('/')
        || argument.as_bytes().windows(2).any(|pair| match pair {
            [before, b'/'] => !before.is_ascii_alphanumeric() && *before != b')',
            [b'.', after] => after.is_ascii_alphabetic(),
            _ => false,
        })
}

fn hash_content(mut file: &File, hasher: &mut DefaultHasher) -> io::Result<()> {
    hasher.write_u64(file.metadata()?.len());
    let mut buffer = vec![0_u8; 1 << 16];
    loop {
        match file.read(&mut buffer)? {
            0 => return Ok(()),
            length => hasher.write(&buffer[..length]),
        }
    }
}
