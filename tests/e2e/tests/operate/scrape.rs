//! The metrics, as promtool and a real Prometheus read them.

use std::{
    io::Write,
    process::{Command, Stdio},
    time::Duration,
};

use treewarden_operate::Operate;
use treewarden_runtime::System;
use treewarden_test_support::{temp_dir, until_async};

use crate::operate::common::{Order, get, program, reserved, serve, shop, tell};

#[tokio::test]
async fn scrape_passes_the_promtool_check() {
    let Some(promtool) = program("promtool", "prometheus") else {
        return;
    };
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let _tree = shop(&system).await;
    operate
        .requests("shop")
        .record(treewarden_operate::Outcome::Ok, Duration::from_millis(7));
    let (_server, probes, _) = serve(&operate);
    let text = get(probes, "/metrics").await.body;
    let check = Command::new(promtool)
        .args(["check", "metrics"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let mut check = check.expect("it starts");
    let mut input = check.stdin.take().expect("it is piped");
    input.write_all(text.as_bytes()).expect("it reads");
    drop(input);
    let output = check.wait_with_output().expect("it ends");
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    assert!(output.status.success() && said.is_empty(), "{said}\n{text}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_real_prometheus_scrapes_it_and_sees_a_counter_rise() {
    let Some(prometheus) = program("prometheus", "prometheus") else {
        return;
    };
    let system = System::new("test");
    let operate = Operate::attach(&system);
    let tree = shop(&system).await;
    let (_server, probes, _) = serve(&operate);
    let folder = temp_dir();
    let config = format!(
        "global: {{scrape_interval: 1s}}\nscrape_configs:\n- job_name: treewarden\n  static_configs: [{{targets: ['{probes}']}}]\n"
    );
    let file = folder.path().join("prometheus.yml");
    std::fs::write(&file, config).expect("it can be written");
    let addr = reserved();
    let server = Command::new(prometheus)
        .arg(format!("--config.file={}", file.display()))
        .arg(format!(
            "--storage.tsdb.path={}",
            folder.path().join("data").display()
        ))
        .arg(format!("--web.listen-address={addr}"))
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn();
    let mut server = server.expect("it starts");
    let ask = async |query: &str| match tokio::net::TcpStream::connect(addr).await {
        Ok(_) => {
            get(addr, &format!("/api/v1/query?query={query}"))
                .await
                .body
        }
        Err(_) => String::new(),
    };
    let restarts = "treewarden_restarts_total%7Bgroup=%22/app%22%7D";
    until_async("it has scraped", async || {
        ask(restarts).await.contains(",\"0\"]")
    })
    .await;
    tell(&tree, "mail", Order::Panic).await;
    until_async("it has seen the restart", async || {
        ask(restarts).await.contains(",\"1\"]")
    })
    .await;
    let up = ask("up").await;
    let _ = server.kill();
    let _ = server.wait();
    assert!(up.contains(",\"1\"]"), "{up}");
}
