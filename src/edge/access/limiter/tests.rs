//! Limiters of two servers with a real Redis between them.

use std::time::Duration;

use chaos::redis::RedisServer;
use futures::future::join_all;

use super::*;

/// Longer than anything here takes on a busy machine.
const LIMIT: Duration = Duration::from_secs(20);

/// A token takes a minute to come back: for these tests, it does not.
const SLOW: u32 = 1;

/// The limiter of one of two servers, once it is connected.
async fn limiter(server: &RedisServer, per_minute: u32, burst: u32) -> Limiter {
    let address = address(server).answering_within(LIMIT);
    connected(address, per_minute, burst).await
}

fn address(server: &RedisServer) -> RedisAddress {
    RedisAddress::parse(&server.url()).unwrap()
}

async fn connected(address: RedisAddress, per_minute: u32, burst: u32) -> Limiter {
    let rate = Rate::new(per_minute, burst).unwrap();
    let limiter = Limiter::together(rate, address, "test", || 2);
    until_connected(&limiter).await;
    limiter
}

async fn until_connected(limiter: &Limiter) {
    let connected = async {
        while limiter.ask(Act::Look, &client()).await.is_err() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(LIMIT, connected).await.unwrap();
}

fn client() -> Holder {
    Holder::Workspace("films".to_owned())
}

async fn passes(limiter: &Limiter) -> bool {
    limiter.take(&client(), Instant::now()).await.is_ok()
}

/// How many of 40 requests pass, sent at once to the limiters in turn.
async fn passed(limiters: &[&Limiter]) -> usize {
    let requests = limiters.iter().cycle().take(40);
    let passed = join_all(requests.map(|limiter| passes(limiter))).await;
    passed.into_iter().filter(|passed| *passed).count()
}

#[tokio::test]
async fn two_servers_let_one_burst_pass_and_then_one_rate() {
    let server = RedisServer::start().await.unwrap();
    let slow = [
        limiter(&server, SLOW, 7).await,
        limiter(&server, SLOW, 7).await,
    ];
    assert_eq!(passed(&[&slow[0], &slow[1]]).await, 7);

    server.command("FLUSHALL").await.unwrap();
    // A token every 50 ms.
    let fast = [
        limiter(&server, 1200, 5).await,
        limiter(&server, 1200, 5).await,
    ];
    let begun = Instant::now();
    let mut passed = 0;
    for limiter in fast.iter().cycle() {
        passed += u32::from(passes(limiter).await);
        if passed == 5 + 4 {
            break;
        }
        assert!(begun.elapsed() < LIMIT, "only {passed} have passed");
    }
    let elapsed = begun.elapsed();
    assert!(elapsed >= Duration::from_millis(4 * 50), "{elapsed:?}");
}

#[tokio::test]
async fn a_token_put_back_on_one_server_is_there_on_the_other() {
    let server = RedisServer::start().await.unwrap();
    let one = limiter(&server, SLOW, 2).await;
    let other = limiter(&server, SLOW, 2).await;
    assert_eq!(passed(&[&one]).await, 2);
    let started = Instant::now();
    let level = one.put_back(&client(), Instant::now()).await;
    assert_eq!(level.left, 1);
    let seen = other.look(&client(), Instant::now()).await;
    assert_eq!(seen.left, level.left);
    assert!(seen.more_in.abs_diff(level.more_in) <= started.elapsed().as_secs() + 1);
    assert_eq!(passed(&[&other]).await, 1);
    for _ in 0..3 {
        one.put_back(&client(), Instant::now()).await;
    }
    assert_eq!(passed(&[&other]).await, 2, "a bucket never overflows");
}

#[tokio::test]
async fn a_redis_that_lost_its_script_or_its_data_is_used_on() {
    let server = RedisServer::start().await.unwrap();
    let limiter = limiter(&server, SLOW, 6).await;
    assert_eq!(passed(&[&limiter]).await, 6);
    server.command("SCRIPT FLUSH").await.unwrap();
    // By itself it would let three pass.
    assert_eq!(passed(&[&limiter]).await, 0);
    server.command("FLUSHALL").await.unwrap();
    assert_eq!(passed(&[&limiter]).await, 6);
}

#[tokio::test]
async fn without_redis_a_server_lets_its_part_pass_until_redis_is_back() {
    let mut server = RedisServer::start().await.unwrap();
    let limiter = limiter(&server, SLOW, 6).await;
    assert!(passes(&limiter).await);
    server.kill().await.unwrap();
    let begun = Instant::now();
    assert_eq!(passed(&[&limiter]).await, 2, "one of three passed before");
    assert!(begun.elapsed() < LIMIT, "it waited for a dead Redis");
    server.start_again().await.unwrap();
    until_connected(&limiter).await;
    assert_eq!(passed(&[&limiter]).await, 6);
}

#[tokio::test]
async fn one_request_waits_for_a_redis_that_hangs_and_no_other() {
    let server = RedisServer::start().await.unwrap();
    let limiter = connected(address(&server), SLOW, 1000).await;
    server.suspend().unwrap();
    tokio::time::pause();
    let started = tokio::time::Instant::now();
    for _ in 0..100 {
        assert!(passes(&limiter).await);
    }
    // Less than two timeouts.
    let waited = started.elapsed();
    assert!(waited < Duration::from_millis(100), "{waited:?}");
    tokio::time::resume();
    server.resume().unwrap();
    until_connected(&limiter).await;
}
