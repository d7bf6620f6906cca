//! The generator as a program, for `make acceptance`.

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    history_generator::run(std::env::args().skip(1).collect()).await
}
