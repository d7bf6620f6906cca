//! What a cluster at work has besides its processes, for experiments that do something to that.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};

use super::site::Site;
use crate::claim::Bench;
use crate::fake_clock::FakeClock;
use crate::lossy_disk::LossyDisk;
use crate::node::NodeOptions;
use crate::proxy::Proxy;
use crate::redis::RedisServer;
use crate::s3::S3Server;
use crate::small_disk::{Mounted, SmallDisk};

/// The bucket of the cluster.
pub(super) const BUCKET: &str = "films";

/// The size of a small disk.
const DISK: &str = "512m";

/// What an experiment needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Surroundings {
    /// An object store in a directory, and all processes on loopback.
    Plain,
    /// A machine for each process, and a network between them.
    Machines,
    /// An object store in a bucket.
    Bucket,
    /// Redis.
    Redis,
    /// A disk that loses what was not written through.
    LossyDisk,
    /// A small disk for the data of each coordinator.
    SmallDisks,
    /// A wall clock for each coordinator.
    Clocks,
    /// A proxy in front of each coordinator.
    Proxies,
    /// Workers that may have little memory.
    SmallWorkers,
    /// Nodes with two slots, whose workers may take more memory than their pod has, and a destination bucket.
    Pods,
    /// A segment cache that no entry fits: every segment is looked up, and none is a hit that would lighten the load.
    CacheLookups,
    /// Processes of an earlier build.
    FormerBuild,
    /// A queue limit of 20 renders for each workspace.
    SmallQueue,
    /// Servers that are ready without render nodes.
    ScaleToZero,
}

/// What there is of it.
#[derive(Debug, Default)]
pub(super) struct Facilities {
    /// Where the object store is.
    pub(super) objects: PathBuf,
    pub(super) bucket: Option<S3Server>,
    pub(super) redis: Option<RedisServer>,
    pub(super) disk: Option<LossyDisk>,
    /// One for each coordinator, or none.
    pub(super) small_disks: Vec<SmallDisk>,
    /// One for each coordinator, or none.
    pub(super) clocks: Vec<FakeClock>,
    /// One for each coordinator, or none.
    pub(super) proxies: Vec<Proxy>,
}

impl Surroundings {
    /// Makes them in `place`, with the processes that are to be started.
    ///
    /// # Errors
    /// When this machine does not have what is needed.
    pub(super) async fn prepare(self, bench: &Bench, place: &Path) -> Result<(Facilities, Site)> {
        let mut facilities = Facilities {
            objects: place.join("objects"),
            ..Facilities::default()
        };
        let common = match self {
            Self::FormerBuild => {
                let former = bench.former();
                NodeOptions::new(former.context("name an earlier build with --former")?)
            }
            Self::CacheLookups => bench.node().segment_cache(1),
            Self::SmallQueue => bench.node().with("LIMITS__QUEUED_PER_WORKSPACE", &20),
            Self::ScaleToZero => bench.node().with("CLUSTER__SCALE_TO_ZERO", &true),
            _ => bench.node(),
        };
        let mut common = common
            .slots(1)
            .with("LOG__FORMAT", &"json")
            .with("LOG__FILTER", &"info,cluster::digest=trace")
            // None is given up, and none waits for long, whatever fails meanwhile.
            .with("WEBHOOKS__RETRIES", &format!("{:?}", ["1s"; 90]))
            // Files are deleted all the time: a file that is needed must not be among them.
            .with("RETENTION__ATTEMPT_FILES", &"10s")
            .with("RETENTION__ORPHANS", &"1m")
            .home_in(place);
        if self == Self::SmallWorkers {
            common = common.with("RENDER__WORKER_MEMORY", &"1GiB");
        }
        if self == Self::Pods {
            let server = S3Server::start(&place.join("s3"), &[BUCKET]).await?;
            common = common
                .slots(2)
                .with("RENDER__WORKER_MEMORY", &"6GiB")
                .with("DESTINATIONS__FILMS__ENDPOINT", &server.endpoint)
                .with("DESTINATIONS__FILMS__REGION", &"us-east-1")
                .with("DESTINATIONS__FILMS__PREFIX", &"{workspace}/")
                .variable("AWS_ACCESS_KEY_ID", &server.access_key)
                .variable("AWS_SECRET_ACCESS_KEY", &server.secret_key);
            facilities.bucket = Some(server);
        }
        if self == Self::LossyDisk {
            let disk = facilities.disk.insert(LossyDisk::new(place)?);
            facilities.objects = disk.path().join("objects");
            common = common.home_in(disk.path());
        }
        if self == Self::Redis {
            let server = facilities.redis.insert(RedisServer::start().await?);
            common = common
                .with("REDIS__URL", &server.url())
                .with("LIMITS__REQUESTS_PER_MINUTE", &60_000);
        }
        common = if self == Self::Bucket {
            let server = S3Server::start(&facilities.objects, &[BUCKET]).await?;
            common.in_bucket(facilities.bucket.insert(server), BUCKET)
        } else {
            let url = format!("file://{}", facilities.objects.display());
            common.with("STORAGE__URL", &url)
        };
        let mut site = match self {
            Self::Machines => Site::on_machines(&common, place).await?,
            Self::Proxies => {
                let (site, proxies) = Site::behind_proxies(&common, place).await?;
                facilities.proxies = proxies;
                site
            }
            Self::FormerBuild => Site::of_servers(&common).await?,
            _ => Site::on_loopback(&common).await?,
        };
        if self == Self::SmallDisks {
            for (number, options) in site.coordinators.iter_mut().enumerate() {
                let disk = match SmallDisk::mount(&place.join(format!("disk-{number}")), DISK)? {
                    Mounted::Disk(disk) => disk,
                    Mounted::Forbidden(reason) => bail!("no disk can be mounted: {reason}"),
                };
                *options = disk.with_data_of(options)?;
                facilities.small_disks.push(disk);
            }
        }
        if self == Self::Clocks {
            for (number, options) in site.coordinators.iter_mut().enumerate() {
                let clock = FakeClock::new(place.join(format!("clock-{number}")))?;
                *options = clock.on(options.clone());
                facilities.clocks.push(clock);
            }
        }
        Ok((facilities, site))
    }
}
