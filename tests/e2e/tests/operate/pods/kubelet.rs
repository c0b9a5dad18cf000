//! The part of Kubernetes that turns the manifest's pod template into a process.

use std::{
    fs::{self, File, Permissions},
    net::{Ipv4Addr, SocketAddr},
    os::unix::{
        fs::{PermissionsExt, chown, symlink},
        process::CommandExt,
    },
    path::{Path, PathBuf},
    process::{Child, Command},
};

use tokio::net::TcpStream;
use treewarden_certs::{self as certs, Plan};
use treewarden_test_support::{TempDir, temp_dir, until_async};
use yaml_rust2::Yaml;

use crate::operate::common::manifest::{manifests, of_kind};
use crate::operate::common::{Answer, ask, get, write};

pub(super) struct Kubelet {
    /// The `spec` of the StatefulSet.
    set: Yaml,
    root: TempDir,
    /// The user and group of the container, if this process may switch to them.
    user: Option<(u32, u32)>,
    /// The records of the headless service, by ordinal.
    records: [String; 3],
    pods_started: u8,
}

pub(super) struct Pod {
    process: Child,
    container: Yaml,
    ip: Ipv4Addr,
    log: PathBuf,
}

fn text(yaml: &Yaml) -> &str {
    yaml.as_str().expect("the manifest has this text")
}

fn number(yaml: &Yaml) -> u32 {
    let number = yaml.as_i64().expect("the manifest has this number");
    number.try_into().expect("it is not negative")
}

fn list(yaml: &Yaml) -> &[Yaml] {
    yaml.as_vec().map(Vec::as_slice).unwrap_or_default()
}

fn port(container: &Yaml, name: &str) -> u16 {
    let mut ports = list(&container["ports"]).iter();
    let port = ports.find(|port| text(&port["name"]) == name);
    number(&port.expect("the container has this port")["containerPort"]) as u16
}

impl Kubelet {
    pub(super) fn new() -> Self {
        let set = of_kind(&manifests(), "StatefulSet")["spec"].clone();
        let root = temp_dir();
        let plan = Plan {
            dir: root.path().join("issued"),
            cluster: Some("shop".into()),
            nodes: (0..3).map(|ordinal| format!("shop-{ordinal}")).collect(),
            days: 90,
        };
        certs::write(&plan).expect("certificates are issued");

        // Another user may have no access to the build directory.
        let built = treewarden_test_support::built("durable");
        let image = root.path().join("image");
        if fs::hard_link(&built, &image).is_err() {
            fs::copy(&built, &image).expect("the program is copied");
        }
        let context = &set["template"]["spec"]["securityContext"];
        let user = number(&context["runAsUser"]);
        let group = number(&context["runAsGroup"]);
        let may_switch = chown(&plan.dir, Some(user), Some(group)).is_ok();
        Self {
            set,
            root,
            user: may_switch.then_some((user, group)),
            records: Default::default(),
            pods_started: 0,
        }
    }

    fn pod_spec(&self) -> &Yaml {
        &self.set["template"]["spec"]
    }

    /// Starts a pod at a new address, and waits until its startup probe succeeds.
    pub(super) async fn start(&mut self, ordinal: usize) -> Pod {
        self.pods_started += 1;
        let [.., high, low] = std::process::id().to_be_bytes();
        let ip = Ipv4Addr::new(127, high | 128, low, self.pods_started);
        let container = self.pod_spec()["containers"][0].clone();
        let gossip = port(&container, "gossip");
        self.records[ordinal] = format!("{ip}:{gossip}\n");
        let records = write(&self.root, "records", &self.records.concat());

        let service = format!("{}:{gossip}", text(&self.set["serviceName"]));
        let mut substitutions = vec![
            (service, format!("file:{}", records.display())),
            ("0.0.0.0:".into(), format!("{ip}:")),
            ("127.0.0.1:".into(), format!("{ip}:")),
        ];
        for mount in list(&container["volumeMounts"]) {
            let dir = self.volume(text(&mount["name"]), ordinal);
            substitutions.push((text(&mount["mountPath"]).into(), dir.display().to_string()));
        }
        let mut command = Command::new(self.root.path().join("image"));
        command.env_clear().current_dir("/");
        for variable in list(&container["env"]) {
            let name = text(&variable["name"]);
            let value = match variable["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
                Some("metadata.name") => format!("shop-{ordinal}"),
                Some("status.podIP") => ip.to_string(),
                Some(other) => panic!("the test does not know the field {other}"),
                None => self.substitute(text(&variable["value"]), &substitutions),
            };
            command.env(name, &value);
            substitutions.push((format!("$({name})"), value));
        }
        if let Some((user, group)) = self.user {
            command.uid(user).gid(group);
        }
        let log = self.root.path().join(format!("shop-{ordinal}@{ip}.log"));
        let output = File::create(&log).expect("the log is created");
        command.stdout(output.try_clone().expect("the log is shared"));
        let process = command.stderr(output).spawn().expect("it starts");

        let mut pod = Pod {
            process,
            container,
            ip,
            log,
        };
        until_async("the startup probe succeeds", async || {
            assert_eq!(pod.process.try_wait().expect("it is our child"), None);
            let listens = TcpStream::connect(pod.address("ops")).await.is_ok();
            listens && pod.probe("startupProbe").await.status == 200
        })
        .await;
        pod
    }

    fn substitute(&self, value: &str, substitutions: &[(String, String)]) -> String {
        let mut value = value.to_owned();
        for (from, to) in substitutions {
            value = value.replace(from, to);
        }
        for path in value.split('"').filter(|part| part.starts_with('/')) {
            let is_mounted = Path::new(path).starts_with(self.root.path());
            assert!(is_mounted, "{path} is not on a volume of the pod");
        }
        value
    }

    /// Returns the directory of a volume, which is created when a pod first mounts it.
    pub(super) fn volume(&self, name: &str, ordinal: usize) -> PathBuf {
        let dir = self.root.path().join(format!("{name}-{ordinal}"));
        if dir.exists() {
            return dir;
        }
        let mut claims = list(&self.set["volumeClaimTemplates"]).iter();
        if claims.any(|claim| text(&claim["metadata"]["name"]) == name) {
            fs::create_dir_all(dir.join("lost+found")).expect("the volume is created");
            self.give_to_fs_group(&dir, 0o2775);
            return dir;
        }
        let mut volumes = list(&self.pod_spec()["volumes"]).iter();
        let volume = volumes.find(|volume| text(&volume["name"]) == name);
        let secret = &volume.expect("the pod has this volume")["secret"];
        assert!(!secret.is_badvalue(), "{name} is no claim and no secret");
        let mode = secret["defaultMode"].as_i64().unwrap_or(0o644);
        self.mount_secret(&dir, mode as u32 | 0o440);
        dir
    }

    /// Lays out the files as Kubernetes does: behind two symbolic links each.
    fn mount_secret(&self, dir: &Path, mode: u32) {
        fs::create_dir_all(dir.join("..version")).expect("the volume is created");
        symlink("..version", dir.join("..data")).expect("the link is created");
        for file in fs::read_dir(self.root.path().join("issued")).expect("it exists") {
            let file = file.expect("it is readable");
            let name = file.file_name();
            if name != "ca-key.pem" && name != "cluster" {
                let target = Path::new("..data").join(&name);
                fs::copy(file.path(), dir.join(&target)).expect("the file is copied");
                self.give_to_fs_group(&dir.join(&target), mode);
                symlink(target, dir.join(name)).expect("the link is created");
            }
        }
    }

    fn give_to_fs_group(&self, path: &Path, mode: u32) {
        if self.user.is_some() {
            let group = number(&self.pod_spec()["securityContext"]["fsGroup"]);
            chown(path, Some(0), Some(group)).expect("the owner is set");
        }
        fs::set_permissions(path, Permissions::from_mode(mode)).expect("the mode is set");
    }

    pub(super) fn delete_claim(&self, ordinal: usize) {
        fs::remove_dir_all(self.volume("data", ordinal)).expect("the volume is removed");
    }
}

impl Pod {
    fn address(&self, port_name: &str) -> SocketAddr {
        (self.ip, port(&self.container, port_name)).into()
    }

    pub(super) async fn probe(&self, name: &str) -> Answer {
        let probe = &self.container[name]["httpGet"];
        get(self.address(text(&probe["port"])), text(&probe["path"])).await
    }

    pub(super) async fn audit(&self) -> serde_json::Value {
        // The token is where the manifest's comment says, in the directory of the pod's user.
        let process = std::fs::metadata(format!("/proc/{}", self.process.id()));
        let user = std::os::unix::fs::MetadataExt::uid(&process.expect("the pod runs"));
        let token = std::fs::read_to_string(format!("/dev/shm/treewarden-{user}/9465.token"));
        let token = token.expect("the pod has written its token");

        let head = format!("Host: localhost\r\nAuthorization: Bearer {token}");
        let request = format!("GET /api/audit HTTP/1.0\r\n{head}\r\n\r\n");
        let answer = ask((self.ip, 9465).into(), &request).await;
        serde_json::from_str(&answer.body).expect("it is JSON")
    }

    pub(super) async fn request(&self, method: &str, key: &str) -> Answer {
        let request =
            format!("{method} /counters/{key} HTTP/1.1\r\nHost: shop\r\nConnection: close\r\n\r\n");
        ask(self.address("http"), &request).await
    }

    /// Sends `SIGTERM`, and waits for a successful exit.
    pub(super) async fn terminate(&mut self) {
        let id = self.process.id().to_string();
        let kill = Command::new("kill").args(["-s", "TERM", &id]).status();
        assert!(kill.expect("there is a kill").success());
        let mut status = || self.process.try_wait().expect("it is our child");
        until_async("the pod exits", async || status().is_some()).await;
        assert!(status().is_some_and(|status| status.success()));
    }

    pub(super) fn kill(&mut self) {
        // It may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for Pod {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            println!("{}:\n{}", self.log.display(), self.log());
        }
    }
}
