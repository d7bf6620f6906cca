//! Which runs take the overflow slot.

use super::*;

fn of_job(job: u128, workspace: &str, count: u32) -> PollReply {
    let mut reply = assigned(count);
    for one in &mut reply.assign[0] {
        (one.granted.task.job, one.workspace) = (JobId(job), workspace.to_owned());
    }
    reply
}

#[test]
fn only_single_tasks_of_other_workspaces_overflow_and_they_queue() {
    let (mut book, now) = rendering(2, 0);
    book.slots.add_overflow();
    assert_eq!(book.free_slots(), 0);
    book.reply(of_job(2, "default", 1), now);
    book.reply(of_job(3, "b", 2), now);
    assert_eq!(book.handed_back().len(), 3);
    let effects = book.reply(of_job(4, "b", 1), now);
    assert!(
        matches!(effects[..], [Effect::Stage { slot: 1, .. }]),
        "{effects:?}"
    );
    book.reply(of_job(5, "c", 1), now);
    assert!(book.resume(now).is_empty());
    book.staged(RunId(1), Err(engine_error(String::new())), now);
    let effects = book.resume(now);
    assert!(
        matches!(effects[0], Effect::Stage { slot: 1, .. }),
        "{effects:?}"
    );
    assert_eq!(book.handed_back().len(), 3);
}
