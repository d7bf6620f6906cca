//! Certificates and authorities are replaced while processes run.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::Extension;
use axum::routing::post;
use tokio::sync::{Barrier, Notify};
use tokio::time::{sleep, timeout};

use super::super::credentials::Proof;
use super::super::follow::Followed;
use super::*;

fn who() -> Router {
    let who = post(|Extension(peer): Extension<Peer>| async move { peer.name });
    Router::new().route("/who", who)
}

fn followed(credentials: &Credentials) -> Followed {
    match credentials.proof() {
        Proof::Certificates(followed) => followed.clone(),
        Proof::Secret(_) => panic!("there are no certificates"),
    }
}

/// Makes a change to the files of both nodes, and waits until both processes use them.
async fn change(nodes: &mut [(PathBuf, Followed)], change: impl Fn(&Path)) {
    for (directory, _) in &*nodes {
        change(directory);
    }
    for (_, followed) in nodes {
        timeout(LIMIT, followed.changed()).await.unwrap();
    }
}

#[tokio::test]
async fn a_new_authority_and_new_certificates_lose_no_call() {
    let (old, new) = (Nodes::new(), Nodes::new());
    let called = old.credentials("called", Role::Coordinator).await;
    let calling = old.credentials("calling", Role::Edge).await;
    let server = Server::start(who(), called.clone(), Handshake::default()).await;
    let client = Client::new(calling.clone(), Handshake::default());

    let is_done = Arc::new(AtomicBool::new(false));
    const CALLERS: usize = 8;
    let first_calls = Arc::new(Barrier::new(CALLERS + 1));
    let callers: Vec<_> = (0..CALLERS)
        .map(|_| {
            let (client, address) = (client.clone(), server.address.clone());
            let is_done = Arc::clone(&is_done);
            let first_calls = Arc::clone(&first_calls);
            tokio::spawn(async move {
                let first = client.call(&address, "/who", "x".into(), LIMIT).await;
                first_calls.wait().await;
                let mut names = BTreeSet::from([first.expect("no call is lost")]);
                while !is_done.load(Ordering::Relaxed) || names.len() < 2 {
                    let answer = client.call(&address, "/who", "x".into(), LIMIT).await;
                    names.insert(answer.expect("no call is lost"));
                    sleep(Duration::from_millis(1)).await;
                }
                names
            })
        })
        .collect();
    first_calls.wait().await;

    let place = old.0.path();
    let mut both = [
        (place.join("called"), followed(&called)),
        (place.join("calling"), followed(&calling)),
    ];
    // Each step is done everywhere before the next one begins, as docs/cluster.md says.
    let read = |nodes: &Nodes| fs::read_to_string(nodes.authority().join("ca.pem")).unwrap();
    let (old_authority, new_authority) = (read(&old), read(&new));
    let authorities = format!("{old_authority}{new_authority}");
    change(&mut both, |node| {
        fs::write(node.join("ca.pem"), &authorities).unwrap();
    })
    .await;
    fs::write(new.authority().join("ca.pem"), &authorities).unwrap();
    change(&mut both, |node| {
        issue(&new.authority(), node, "renewed", Role::Edge);
    })
    .await;
    change(&mut both, |node| {
        fs::write(node.join("ca.pem"), &new_authority).unwrap();
    })
    .await;
    sleep(Duration::from_millis(100)).await;
    is_done.store(true, Ordering::Relaxed);

    for caller in callers {
        let names = timeout(LIMIT, caller).await.unwrap().unwrap();
        assert_eq!(names, BTreeSet::from(["calling".into(), "renewed".into()]));
    }
    // Certificates of the old authority are refused now.
    let outsider = old.client("outsider", Role::Edge).await;
    let outcome = server.call(&outsider, "/who", "x").await;
    assert!(matches!(outcome, Err(CallError::NotSent(_))), "{outcome:?}");
}

#[tokio::test]
async fn a_broken_file_leaves_the_old_certificate_in_use() {
    let nodes = Nodes::new();
    let server = nodes.server(who()).await;
    let credentials = nodes.credentials("first", Role::Edge).await;
    let directory = nodes.0.path().join("first");
    let mut followed = followed(&credentials);
    let name = async || {
        // A client of its own has to make a connection.
        let client = Client::new(credentials.clone(), Handshake::default());
        server.call(&client, "/who", "x").await.unwrap()
    };
    let others = Nodes::new();
    let foreign = others.files("foreign", "foreign", Role::Edge);
    let breaks: [(&str, &dyn Fn()); 4] = [
        ("no certificate", &|| {
            fs::write(directory.join("node.pem"), "none").unwrap();
        }),
        ("a file that is gone", &|| {
            fs::remove_file(directory.join("node.pem")).unwrap();
        }),
        ("another key", &|| {
            nodes.files("first", "second", Role::Edge);
            nodes.files("other", "other", Role::Edge);
            let other = nodes.0.path().join("other/node.key");
            fs::copy(other, directory.join("node.key")).unwrap();
        }),
        ("a certificate of no authority in the file", &|| {
            for file in ["node.pem", "node.key"] {
                fs::copy(foreign.join(file), directory.join(file)).unwrap();
            }
        }),
    ];
    for (broken, make) in breaks {
        make();
        let taken_up = timeout(PACE.look * 10, followed.changed()).await;
        assert!(taken_up.is_err(), "{broken}");
        assert_eq!(name().await, "first", "{broken}");
    }
    nodes.files("first", "third", Role::Edge);
    timeout(LIMIT, followed.changed()).await.unwrap();
    assert_eq!(name().await, "third");
}

#[tokio::test]
async fn a_connection_ends_some_time_after_its_authority_is_taken_out() {
    let (ours, theirs) = (Nodes::new(), Nodes::new());
    let read = |nodes: &Nodes| fs::read_to_string(nodes.authority().join("ca.pem")).unwrap();
    let files = ours.files("server", "server", Role::Coordinator);
    let both = format!("{}{}", read(&ours), read(&theirs));
    fs::write(files.join("ca.pem"), &both).unwrap();
    let called = Credentials::certificates(&files, PACE).await.unwrap();
    let calling = theirs.files("client", "client", Role::Edge);
    fs::write(calling.join("ca.pem"), &both).unwrap();
    let calling = Credentials::certificates(&calling, PACE).await.unwrap();
    let arrived = Arc::new(Notify::new());
    let notify = Arc::clone(&arrived);
    let stuck = post(move || async move {
        notify.notify_one();
        std::future::pending::<()>().await;
    });
    let server = Server::start(
        Router::new().route("/write", stuck),
        called,
        Handshake::default(),
    );
    let server = server.await;

    let client = Client::new(calling, Handshake::default());
    let change = async {
        timeout(LIMIT, arrived.notified()).await.unwrap();
        fs::write(files.join("ca.pem"), read(&ours)).unwrap();
    };
    let (outcome, ()) = tokio::join!(server.call(&client, "/write", "x"), change);
    let Err(CallError::Unknown(problem)) = outcome else {
        panic!("{outcome:?}");
    };
    assert!(
        !problem.contains("timed out"),
        "it ended by itself: {problem}"
    );
}
