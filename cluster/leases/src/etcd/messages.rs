//! The fields of etcd's `rpc.proto` that leases use, for both protobuf and the gateway's JSON.
//!
//! In JSON, 64-bit numbers are strings, bytes are Base64, and zero values are omitted.
//!
//! The derived `Debug` output includes passwords and tokens, so never log a message.

use prost::Message;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};

/// A request, with the paths of its method.
pub(super) trait Method: Message + Serialize {
    type Response: Message + Default + DeserializeOwned;
    const GRPC: &str;
    const GATEWAY: &str;
    /// Whether the gateway wraps the response as an element of a stream.
    const IS_STREAM: bool = false;
}

#[derive(Message, Serialize)]
pub(super) struct Range {
    #[prost(bytes = "vec", tag = "1")]
    #[serde(with = "base64_text")]
    pub(super) key: Vec<u8>,
}

#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct RangeResponse {
    #[prost(message, repeated, tag = "2")]
    pub(super) kvs: Vec<KeyValue>,
}

#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct KeyValue {
    #[prost(uint64, tag = "2")]
    #[serde(with = "number_text", alias = "createRevision")]
    pub(super) create_revision: u64,
    #[prost(bytes = "vec", tag = "5")]
    #[serde(with = "base64_text")]
    pub(super) value: Vec<u8>,
    #[prost(int64, tag = "6")]
    #[serde(with = "number_text")]
    pub(super) lease: i64,
}

impl Method for Range {
    type Response = RangeResponse;
    const GRPC: &str = "/etcdserverpb.KV/Range";
    const GATEWAY: &str = "/v3/kv/range";
}

#[derive(Message, Serialize)]
pub(super) struct Txn {
    #[prost(message, repeated, tag = "1")]
    compare: Vec<Compare>,
    #[prost(message, repeated, tag = "2")]
    success: Vec<Operation>,
}

#[derive(Message, Serialize)]
struct Compare {
    #[prost(int32, tag = "2")]
    #[serde(serialize_with = "create_target")]
    target: i32,
    #[prost(bytes = "vec", tag = "3")]
    #[serde(with = "base64_text")]
    key: Vec<u8>,
    /// A member of a `oneof`, so it is sent even though it is zero.
    #[prost(int64, required, tag = "5")]
    #[serde(with = "number_text")]
    create_revision: i64,
}

const CREATE_TARGET: i32 = 1;

fn create_target<S: Serializer>(_: &i32, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str("CREATE")
}

#[derive(Message, Serialize)]
struct Operation {
    #[prost(message, required, tag = "2")]
    request_put: Put,
}

#[derive(Message, Serialize)]
struct Put {
    #[prost(bytes = "vec", tag = "1")]
    #[serde(with = "base64_text")]
    key: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    #[serde(with = "base64_text")]
    value: Vec<u8>,
    #[prost(int64, tag = "3")]
    #[serde(with = "number_text")]
    lease: i64,
}

impl Txn {
    /// Returns a transaction that creates the key unless it exists.
    pub(super) fn create(key: Vec<u8>, value: Vec<u8>, lease: i64) -> Self {
        let is_absent = Compare {
            target: CREATE_TARGET,
            key: key.clone(),
            create_revision: 0,
        };
        let request_put = Put { key, value, lease };
        Self {
            compare: vec![is_absent],
            success: vec![Operation { request_put }],
        }
    }
}

#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct TxnResponse {
    #[prost(message, optional, tag = "1")]
    pub(super) header: Option<Header>,
    #[prost(bool, tag = "2")]
    pub(super) succeeded: bool,
}

#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct Header {
    #[prost(uint64, tag = "3")]
    #[serde(with = "number_text")]
    pub(super) revision: u64,
}

impl Method for Txn {
    type Response = TxnResponse;
    const GRPC: &str = "/etcdserverpb.KV/Txn";
    const GATEWAY: &str = "/v3/kv/txn";
}

#[derive(Message, Serialize)]
pub(super) struct Grant {
    #[prost(uint64, tag = "1")]
    #[serde(with = "number_text", rename = "TTL")]
    pub(super) seconds: u64,
}

/// The response to a grant or a renewal.
#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct Granted {
    #[prost(int64, tag = "2")]
    #[serde(with = "number_text", rename = "ID")]
    pub(super) id: i64,
    #[prost(int64, tag = "3")]
    #[serde(with = "number_text", rename = "TTL")]
    pub(super) seconds: i64,
}

impl Method for Grant {
    type Response = Granted;
    const GRPC: &str = "/etcdserverpb.Lease/LeaseGrant";
    const GATEWAY: &str = "/v3/lease/grant";
}

#[derive(Message, Serialize)]
pub(super) struct KeepAlive {
    #[prost(int64, tag = "1")]
    #[serde(with = "number_text", rename = "ID")]
    pub(super) id: i64,
}

impl Method for KeepAlive {
    type Response = Granted;
    const GRPC: &str = "/etcdserverpb.Lease/LeaseKeepAlive";
    const GATEWAY: &str = "/v3/lease/keepalive";
    const IS_STREAM: bool = true;
}

#[derive(Message, Serialize)]
pub(super) struct Revoke {
    #[prost(int64, tag = "1")]
    #[serde(with = "number_text", rename = "ID")]
    pub(super) id: i64,
}

#[derive(Message, Deserialize)]
pub(super) struct Revoked {}

impl Method for Revoke {
    type Response = Revoked;
    const GRPC: &str = "/etcdserverpb.Lease/LeaseRevoke";
    const GATEWAY: &str = "/v3/lease/revoke";
}

#[derive(Message, Serialize)]
pub(super) struct Authenticate {
    #[prost(string, tag = "1")]
    pub(super) name: String,
    #[prost(string, tag = "2")]
    pub(super) password: String,
}

#[derive(Message, Deserialize)]
#[serde(default)]
pub(super) struct Authenticated {
    #[prost(string, tag = "2")]
    pub(super) token: String,
}

impl Method for Authenticate {
    type Response = Authenticated;
    const GRPC: &str = "/etcdserverpb.Auth/Authenticate";
    const GATEWAY: &str = "/v3/auth/authenticate";
}

mod number_text {
    use std::fmt::Display;
    use std::str::FromStr;

    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(
        number: &impl Display,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        to.collect_str(number)
    }

    pub(super) fn deserialize<'d, D: Deserializer<'d>, T: FromStr<Err: Display>>(
        from: D,
    ) -> Result<T, D::Error> {
        String::deserialize(from)?.parse().map_err(Error::custom)
    }
}

mod base64_text {
    use base64::{Engine as _, engine::general_purpose::STANDARD};
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&STANDARD.encode(bytes))
    }

    pub(super) fn deserialize<'d, D: Deserializer<'d>>(from: D) -> Result<Vec<u8>, D::Error> {
        let text = String::deserialize(from)?;
        STANDARD.decode(text).map_err(Error::custom)
    }
}
