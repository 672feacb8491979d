//! Gives every `hailmesh` command of the manual to the program's parser. Nothing is run.
//!
//! A command in a code block must be complete. One in inline code, or one with a lone `…`, may lack what is
//! required. A value may be a [placeholder](is_placeholder). Anything else that the parser refuses is a failure.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::sync::LazyLock;

use clap::error::{ContextKind, ErrorKind};
use clap::{Arg, Command, CommandFactory as _, Error, value_parser};
use hailmesh::cli::{CommandLine, place};

use super::{path, read};

static PROGRAM: LazyLock<Command> = LazyLock::new(|| {
    let mut program = CommandLine::command();
    program.build();
    program
});

/// A command as a page gives it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Call {
    /// What follows the name of the program, or `None` if a quotation mark is not closed.
    arguments: Option<Vec<String>>,
    may_be_partial: bool,
}

/// The commands of a page, with the numbers of their lines.
fn calls_of(page: &str) -> Vec<(usize, Call)> {
    let mut calls = Vec::new();
    let mut lines = (1..).zip(page.lines().map(|line| line.trim_start_matches([' ', '>']))).peekable();
    let is_fence = |line: &str| line.starts_with("```") || line.starts_with("~~~");
    while let Some((number, line)) = lines.next() {
        if is_fence(line) {
            let block: Vec<_> = lines.by_ref().take_while(|(_, line)| !is_fence(line)).collect();
            calls.extend(calls_of_block(&block));
        } else {
            let mut paragraph = line.to_owned();
            while let Some((_, line)) = lines.next_if(|(_, line)| !line.is_empty() && !is_fence(line)) {
                paragraph.extend(["\n", line]);
            }
            calls.extend(mentions(number, &paragraph));
        }
    }
    calls
}

/// In a block with prompts, the lines without one are output. Output and comments may mention commands.
fn calls_of_block(block: &[(usize, &str)]) -> Vec<(usize, Call)> {
    let has_prompts = block.iter().any(|(_, line)| line.starts_with("$ "));
    let (mut calls, mut lines) = (Vec::new(), block.iter());
    while let Some(&(number, line)) = lines.next() {
        calls.extend(mentions(number, line));
        let Some(line) = line.strip_prefix("$ ").or((!has_prompts).then_some(line)) else { continue };
        let mut line = line.to_owned();
        while let Some(start) = line.strip_suffix('\\') {
            line = format!("{start}{}", lines.next().map_or("", |(_, next)| next));
        }
        // The reference begins each command with clap's synopsis.
        if !line.contains("[OPTIONS]") {
            calls.extend(calls_of_line(&line, false).into_iter().map(|call| (number, call)));
        }
    }
    calls
}

/// The commands in the inline code of a text that begins in line `number`.
fn mentions(mut number: usize, text: &str) -> Vec<(usize, Call)> {
    let mut calls = Vec::new();
    for (index, piece) in text.split('`').enumerate() {
        if index % 2 == 1 {
            let code = piece.trim_start_matches("$ ").replace('\n', " ").replace("\\|", "|");
            let words: Vec<&str> = code.split_whitespace().collect();
            let line = omitted_start(&words).map_or_else(|| code.clone(), |start| format!("{start} {code}"));
            calls.extend(calls_of_line(&line, true).into_iter().map(|call| (number, call)));
        }
        number += piece.matches('\n').count();
    }
    calls
}

/// What a mention such as `ride no-show`, `desk book` or `offer --off` leaves out. Longer phrases that only begin
/// like a command, such as `ride not found`, are other text.
fn omitted_start(words: &[&str]) -> Option<String> {
    let [first, second, rest @ ..] = words else { return None };
    let mut inner = PROGRAM.get_subcommands().filter_map(|parent| parent.find_subcommand(first));
    let command = PROGRAM.find_subcommand(first).or_else(|| inner.find(|one| one.has_subcommands()));
    // Text that begins with "help" is no command.
    let command = command.filter(|one| one.get_name() != "help")?;
    let is_flag = |word: &&str| word.starts_with("--");
    let is_name = second.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-');
    let is_command = is_flag(second)
        || command.find_subcommand(second).is_some()
        || (command.has_subcommands() && is_name && (rest.is_empty() || rest.iter().any(is_flag)));
    is_command.then_some(command.get_bin_name()?.strip_suffix(first)?.to_owned())
}

fn calls_of_line(line: &str, is_inline: bool) -> Vec<Call> {
    let call = |text: String| {
        let Some(words) = shlex::split(&text) else {
            arguments_of(&text.split_whitespace().collect::<Vec<_>>())?;
            return Some(Call { arguments: None, may_be_partial: is_inline });
        };
        let is_redirection =
            |index: usize| words[index.saturating_sub(1)..=index].iter().any(|word| word == ">");
        let kept =
            (0..words.len()).filter(|index| !is_redirection(*index)).map(|index| words[index].as_str());
        let (omissions, kept): (Vec<&str>, Vec<&str>) = arguments_of(&kept.collect::<Vec<_>>())?
            .into_iter()
            .partition(|word| ["…", "..."].contains(word));
        let arguments = Some(kept.into_iter().map(str::to_owned).collect());
        Some(Call { arguments, may_be_partial: is_inline || !omissions.is_empty() })
    };
    simple_commands(line).into_iter().filter_map(call).collect()
}

/// Cuts a line at the shell's operators, which `shlex` does not know. Every redirection becomes the word `>`,
/// and a substitution becomes a command of its own that leaves a variable behind.
fn simple_commands(line: &str) -> Vec<String> {
    let (mut commands, mut outer) = (Vec::new(), Vec::new());
    let (mut text, mut quote) = (String::new(), None);
    let mut letters = line.chars().peekable();
    while let Some(letter) = letters.next() {
        match (letter, quote) {
            ('\\', None | Some('"')) => text.extend([letter].into_iter().chain(letters.next())),
            ('$', None | Some('"')) if letters.next_if_eq(&'(').is_some() => {
                outer.push((std::mem::take(&mut text) + "$OUTPUT", quote.take()));
            }
            ('\'' | '"', _) if quote.is_none_or(|open| open == letter) => {
                quote = quote.xor(Some(letter));
                text.push(letter);
            }
            ('#', None) if text.is_empty() || text.ends_with(' ') => break,
            ('|' | '&' | ';' | '(', None) => commands.push(std::mem::take(&mut text)),
            (')', None) => {
                commands.push(text);
                (text, quote) = outer.pop().unwrap_or_default();
            }
            ('<' | '>', None) => {
                while letters.next_if(|next| "<>&".contains(*next)).is_some() {}
                text = format!("{} > ", text.strip_suffix(" 2").unwrap_or(&text));
            }
            _ => text.push(letter),
        }
    }
    commands.push(text);
    commands
}

/// The arguments that the program gets, if these words start it.
fn arguments_of<'a>(words: &[&'a str]) -> Option<Vec<&'a str>> {
    let after =
        |mark: &str| words.iter().position(|word| *word == mark).map(|index| words[index + 1..].to_vec());
    let is_program = |word: &str| {
        let folder = word.strip_suffix("hailmesh");
        folder.is_some_and(|folder| {
            folder.is_empty() || ["./", "bin/", "debug/", "release/"].iter().any(|end| folder.ends_with(end))
        })
    };
    match words {
        // The first line of a node's output: `hailmesh 0.1.8 · driver on network main`.
        ["hailmesh", version, ..] if version.starts_with(|letter: char| letter.is_ascii_digit()) => None,
        [program, rest @ ..] if is_program(program) && !program.contains('=') => Some(rest.to_vec()),
        ["cargo", "demo" | "sim", ..] => Some(words[1..].to_vec()),
        ["cargo", "node", rest @ ..] => Some(rest.to_vec()),
        ["cargo", "run", ..] if words.windows(2).any(|pair| pair == ["-p", "hailmesh"]) => after("--"),
        ["docker", ..] if words.contains(&"exec") => after("hailmesh"),
        ["sudo", "-u", _, rest @ ..]
        | ["timeout", _, rest @ ..]
        | [
            "sudo" | "env" | "time" | "exec" | "nohup" | "if" | "then" | "while" | "until" | "do",
            rest @ ..,
        ] => arguments_of(rest),
        [variable, rest @ ..] if variable.contains('=') => arguments_of(rest),
        _ => None,
    }
}

/// Whether the reader or the shell replaces this value or a part of it: a word in capitals, a variable, or `…`.
fn is_placeholder(value: &str) -> bool {
    let is_in_capitals =
        |word: &str| !word.is_empty() && word.chars().all(|letter| letter.is_ascii_uppercase());
    value.contains(['$', '…']) || value.split(|letter: char| !letter.is_alphanumeric()).any(is_in_capitals)
}

/// Returns a copy of the parser, in which the argument that is shown as `name` takes any text.
fn with_any_value(command: Command, name: &str) -> Command {
    let open = |one: Arg| if one.to_string() == name { one.value_parser(value_parser!(String)) } else { one };
    command.mut_args(open).mut_subcommands(|inner| with_any_value(inner, name))
}

/// Why the parser refuses a command. It stops at its first objection, so after one that does not count, it is
/// asked again about the rest.
fn objection(call: &Call) -> Option<String> {
    let Some(arguments) = &call.arguments else { return Some("a quotation mark is not closed".to_owned()) };
    let mut line: Vec<OsString> =
        ["hailmesh".into()].into_iter().chain(arguments.iter().map(Into::into)).collect();
    let (mut lenient, mut opened): (Option<Command>, Vec<String>) = (None, Vec::new());
    loop {
        let error: Error = match &lenient {
            None => CommandLine::try_parse_from(&line).err()?,
            Some(parser) => parser.clone().try_get_matches_from(place::joined(line.clone())).err()?,
        };
        let about = |kind| error.get(kind).map_or_default(ToString::to_string);
        let (argument, value) = (about(ContextKind::InvalidArg), about(ContextKind::InvalidValue));
        let flag = line.iter().position(|word| word.to_str() == argument.split(' ').next());
        match (error.kind(), flag) {
            (ErrorKind::DisplayHelp | ErrorKind::DisplayVersion, _) => return None,
            (ErrorKind::InvalidSubcommand, _) if is_placeholder(&about(ContextKind::InvalidSubcommand)) => {
                return None;
            }
            (
                ErrorKind::MissingRequiredArgument
                | ErrorKind::MissingSubcommand
                | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand,
                _,
            ) if call.may_be_partial => return None,
            (ErrorKind::InvalidValue, Some(flag)) if value.is_empty() && call.may_be_partial => {
                line.remove(flag);
            }
            (ErrorKind::InvalidValue | ErrorKind::ValueValidation, _)
                if is_placeholder(&value) && !opened.contains(&argument) =>
            {
                lenient = Some(with_any_value(lenient.unwrap_or_else(|| PROGRAM.clone()), &argument));
                opened.push(argument);
            }
            (ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand, _) => {
                return Some("a subcommand is missing".to_owned());
            }
            _ => {
                let text = error.to_string();
                let reason = text.trim_start_matches("error: ").lines().take_while(|line| !line.is_empty());
                return Some(reason.map(str::trim).collect::<Vec<_>>().join(" "));
            }
        }
    }
}

/// The Markdown files in and below a folder of the repository.
fn pages_in(folder: &str) -> Vec<String> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(path(folder)).expect(folder) {
        let name = format!("{folder}/{}", entry.unwrap().file_name().display());
        if path(&name).is_dir() {
            pages.extend(pages_in(&name));
        } else if name.ends_with(".md") {
            pages.push(name);
        }
    }
    pages.sort();
    pages
}

#[test]
fn the_parser_takes_every_command_of_the_manual() {
    let (mut verdicts, mut failures) = (BTreeMap::new(), Vec::new());
    let (mut complete, mut mentioned) = (0, 0);
    for page in ["README.md", "CONTRIBUTING.md"].map(str::to_owned).into_iter().chain(pages_in("docs")) {
        for (number, call) in calls_of(&read(&page)) {
            *if call.may_be_partial { &mut mentioned } else { &mut complete } += 1;
            if let Some(reason) = verdicts.entry(call.clone()).or_insert_with(|| objection(&call)) {
                let arguments = call.arguments.unwrap_or_default().join(" ");
                failures.push(format!("{page}:{number}: `hailmesh {arguments}`: {reason}"));
            }
        }
    }
    assert!(failures.is_empty(), "the parser refuses these commands:\n{}", failures.join("\n"));
    assert!(
        complete >= 100 && mentioned >= 250,
        "only {complete} commands and {mentioned} mentions were found"
    );
}

/// The number of commands in a page, and the objections to them.
fn check(page: &str) -> (usize, Vec<String>) {
    let calls = calls_of(page);
    let refused = calls.iter().filter_map(|(number, call)| Some(format!("{number}: {}", objection(call)?)));
    (calls.len(), refused.collect())
}

#[test]
fn a_wrong_value_is_found_wherever_the_command_stands() {
    let in_blocks = [
        "hailmesh --home cars/17 driver --at 40.758,-73.9855 --accept VALUE --next-ride",
        "$ hailmesh driver \\\n    --accept VALUE\nhailmesh driver is output here",
        "   HAILMESH_HOME=/var/lib/hailmesh sudo -u hailmesh hailmesh driver --accept VALUE  # it's a comment",
        "cd car && target/release/hailmesh offer 2>&1 >log --accept VALUE | jq '.a | .b'",
        "text=\"$(hailmesh offer --accept VALUE)\"",
        "hailmesh driver --at LAT,LON --seats \"$seats\" --accept VALUE &",
        "docker compose exec driver hailmesh offer --accept VALUE",
        "cargo node driver --accept VALUE",
        "next: `hailmesh offer --accept VALUE`",
    ];
    let inline = [
        "\nRun `hailmesh driver\n--accept VALUE`.",
        "| a |\n| `offer --accept VALUE` |",
        "\n`hailmesh driver --route --accept VALUE`",
    ];
    let pages =
        in_blocks.map(|line| format!("```sh\n{line}\n```")).into_iter().chain(inline.map(str::to_owned));
    for page in pages {
        assert_eq!(check(&page.replace("VALUE", "ask")), (1, vec![]), "{page}");
        let (_, failures) = check(&page.replace("VALUE", "manual"));
        let is_found =
            matches!(&failures[..], [one] if one.starts_with("2: invalid value 'manual' for '--accept"));
        assert!(is_found, "{page}\n{failures:?}");
    }
}

#[test]
fn only_a_mention_may_lack_what_is_required() {
    for command in ["hailmesh map import", "hailmesh coop", "cargo sim run", "hailmesh verify r --payment"] {
        assert_eq!(check(&format!("`{command}`")), (1, vec![]), "{command}");
        assert_eq!(check(&format!("```\n{command}\n```")).1.len(), 1, "{command}");
    }
}

#[test]
fn unknown_names_fail_and_other_text_is_left_alone() {
    let wrong = [
        "hailmesh drive",
        "hailmesh status FILE",
        "hailmesh map import --trip FILE",
        "hailmesh ride say \"Gate 4",
        "cargo demo --cars 5",
        "ride noshow",
        "coop report --jsno",
        "desk reserve --from PLACE",
    ];
    for command in wrong {
        assert_eq!(check(&format!("`{command}`")).1.len(), 1, "{command}");
    }
    for text in
        ["ride not found", "su - hailmesh", "cargo build -p hailmesh", "hailmesh 0.1.8 · rider", "map"]
    {
        assert_eq!(check(&format!("`{text}`")), (0, vec![]), "{text}");
    }
}
