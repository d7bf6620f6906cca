//! Claim names on the command line: the module name with hyphens.

use anyhow::{Result, bail};

/// The claims that `all` runs, in order.
const ALL: &[&str] = &[
    "minimal",
    "frame-exactness",
    "av-sync",
    "determinism",
    "catalogue",
    "idempotency",
    "cancel",
    "crash",
    "speed",
    "captions",
    "previews",
    "corpus",
    "limits",
    "mutants",
    "events",
    "uploads",
    "destination",
    "webhooks",
    "imports",
    "hostile",
    "turns",
    "kills",
    "disk",
    "clock",
    "queue",
    "edge",
    "scaling",
    "forgetting",
    "history",
    "forming",
    "latency",
];

/// The claim that needs an earlier build, and so is not part of `all`.
pub const GROWTH: &str = "growth";

/// The claim that needs a model and clips, and so is not part of `all`.
pub const FACES: &str = "faces";

/// Single-letter aliases, and the claims they select.
const ALIASES: &[(&str, &str)] = &[
    ("b", "minimal"),
    ("c", "frame-exactness"),
    ("d", "av-sync"),
    ("e", "determinism"),
    ("f", "idempotency"),
    ("g", "cancel"),
    ("h", "crash"),
    ("j", "speed"),
];

/// Lists the names and aliases, for `--help` and error messages.
pub fn help() -> String {
    let aliases: Vec<_> = ALIASES
        .iter()
        .map(|(letter, name)| format!("{letter} = {name}"))
        .collect();
    format!(
        "Claims: {}, {GROWTH}, {FACES}\nAliases: {}",
        ALL.join(", "),
        aliases.join(", ")
    )
}

/// Resolves names, aliases and `all` to claim names.
///
/// # Errors
/// When an argument is none of these.
pub fn resolve(arguments: &[String]) -> Result<Vec<&'static str>> {
    let mut names = Vec::new();
    for claim in arguments {
        if claim == "all" {
            names.extend(ALL);
        } else if let Some(name) = ALL
            .iter()
            .chain([&GROWTH, &FACES])
            .find(|name| *name == claim)
        {
            names.push(*name);
        } else if let Some((_, name)) = ALIASES.iter().find(|alias| alias.0 == claim.as_str()) {
            names.push(*name);
        } else {
            bail!("unknown claim `{claim}`\n{}", help());
        }
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letters_select_the_same_claims_as_names() {
        let letters = ["b", "c", "d", "e", "f", "g", "h", "j"];
        let names = [
            "minimal",
            "frame-exactness",
            "av-sync",
            "determinism",
            "idempotency",
            "cancel",
            "crash",
            "speed",
        ];
        assert_eq!(resolve(&letters.map(String::from)).unwrap(), names);
        assert_eq!(resolve(&names.map(String::from)).unwrap(), names);
    }

    #[test]
    fn growth_runs_only_when_named() {
        assert!(!resolve(&["all".to_owned()]).unwrap().contains(&GROWTH));
        assert_eq!(resolve(&[GROWTH.to_owned()]).unwrap(), [GROWTH]);
    }

    #[test]
    fn an_unknown_claim_is_rejected_with_the_valid_names() {
        let error = resolve(&["z".to_owned()]).unwrap_err().to_string();
        assert!(
            error.contains("`z`") && error.contains("av-sync"),
            "{error}"
        );
    }
}
