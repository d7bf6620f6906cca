//! The least rate of a body: a client that sends a byte now and then holds a connection as one that
//! is silent does. Only time spent waiting for the client counts, not time that the store takes.

use std::time::Duration;

use axum::body::BodyDataStream;
use bytes::Bytes;
use futures::StreamExt;
use tokio::time::Instant;

use crate::error::{ApiError, Code};

/// Time spent waiting in which enough must come.
const WINDOW: Duration = Duration::from_secs(30);

/// How fast a client sends, window by window.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pace {
    window: Duration,
    /// Bytes that each window must bring.
    least: u64,
    /// What the current window has taken and brought so far.
    waited: Duration,
    received: u64,
}

impl Pace {
    /// For a client that must send `min_rate` bytes a second; 0: any rate will do, but not silence.
    pub(super) fn new(min_rate: u64) -> Self {
        Self::over(WINDOW, min_rate.saturating_mul(WINDOW.as_secs()))
    }

    /// For one that must send `least` bytes in each `window`.
    fn over(window: Duration, least: u64) -> Self {
        Self {
            window,
            least: least.max(1),
            waited: Duration::ZERO,
            received: 0,
        }
    }

    /// The next bytes of `body`; `None` at its end.
    ///
    /// # Errors
    /// 408 when a window has brought too little.
    pub(super) async fn next(
        &mut self,
        body: &mut BodyDataStream,
    ) -> Result<Option<Result<Bytes, axum::Error>>, ApiError> {
        loop {
            let begun = Instant::now();
            let left = self.window.saturating_sub(self.waited);
            if let Ok(chunk) = tokio::time::timeout(left, body.next()).await {
                self.waited += begun.elapsed();
                let length = chunk
                    .as_ref()
                    .map_or(0, |chunk| chunk.as_ref().map_or(0, Bytes::len));
                self.received = self.received.saturating_add(length as u64);
                return Ok(chunk);
            }
            if self.received < self.least {
                return Err(self.too_slow());
            }
            (self.waited, self.received) = (Duration::ZERO, 0);
        }
    }

    fn too_slow(&self) -> ApiError {
        let (received, least, seconds) = (self.received, self.least, self.window.as_secs());
        ApiError::new(
            Code::RequestTimeout,
            format!(
                "Upload too slow: received {received} bytes in {seconds} seconds; the minimum is \
                 {least}. Send fewer files or parts concurrently."
            ),
        )
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use futures::stream;

    use super::*;

    const SHORT: Duration = Duration::from_millis(300);

    /// A body of one byte after every pause.
    fn drip(pause: Duration, count: usize) -> BodyDataStream {
        let bytes = stream::iter(0..count).then(move |_| async move {
            tokio::time::sleep(pause).await;
            Ok::<_, std::io::Error>(Bytes::from_static(b"x"))
        });
        Body::from_stream(bytes).into_data_stream()
    }

    async fn read(mut pace: Pace, mut body: BodyDataStream) -> Result<usize, ApiError> {
        let mut count = 0;
        while let Some(chunk) = pace.next(&mut body).await? {
            count += chunk.expect("a good body").len();
        }
        Ok(count)
    }

    #[tokio::test(start_paused = true)]
    async fn a_byte_now_and_then_is_no_better_than_silence() {
        let pause = Duration::from_millis(20);
        let begun = Instant::now();
        assert!(
            read(Pace::over(SHORT, 1000), drip(pause, 5000))
                .await
                .is_err()
        );
        assert!(begun.elapsed() >= SHORT);
        let silent = drip(Duration::from_secs(3600), 1);
        assert!(read(Pace::over(SHORT, 0), silent).await.is_err());
        // Over several windows, where any rate will do.
        let slow = read(Pace::over(SHORT, 0), drip(pause, 50)).await;
        assert_eq!(slow.expect("it is never silent"), 50);
    }

    #[tokio::test(start_paused = true)]
    async fn time_that_the_store_takes_does_not_count() {
        let bytes =
            stream::iter([b"x"; 5].map(|byte| Ok::<_, std::io::Error>(Bytes::from_static(byte))));
        let mut body = Body::from_stream(bytes).into_data_stream();
        let mut pace = Pace::over(SHORT, 1000);
        while let Some(chunk) = pace.next(&mut body).await.expect("it never waits") {
            assert!(chunk.is_ok());
            tokio::time::sleep(SHORT / 2).await;
        }
    }
}
