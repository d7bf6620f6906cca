//! Webhooks as HTTP requests: their signatures, the secrets that make them, and the sending of one.
//! What they say is the API's matter, and when they are sent, and whether again, that of the leading
//! coordinator.

mod seal;
mod send;
mod sign;

use framelane_store as store;

pub use seal::stored_secrets;
pub use seal::{SEALING_KEY_FILE, SealError, Sealer};
pub use send::{Message, Reply, Sender};
pub use sign::{KeyForm, fresh_secret, text_of};
