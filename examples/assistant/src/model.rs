//! The activities that stand in for a language model and its tool.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;
use treewarden::app::prelude::*;

use super::chat::{Chat, ChatKey, Event};

#[derive(Serialize, Deserialize)]
pub(crate) enum Completion {
    Text(String),
    ToolCall(String),
}

/// Repeats the last message word by word. For a refund, it calls its tool instead.
pub(crate) async fn complete(
    cx: ActivityContext,
    chat: ChatKey,
) -> Result<Completion, ActivityError> {
    let recent = cx.of::<Chat>(chat).events_before(None, 50).await?;
    let prompt = recent
        .events
        .into_iter()
        .rev()
        .find_map(|(_, event)| match event {
            Event::Asked(text) | Event::ToolReturned(text) => Some(text),
            _ => None,
        });
    let prompt = prompt.ok_or_else(|| ActivityError::permanent("the chat is empty"))?;
    if prompt.starts_with("refund") {
        return Ok(Completion::ToolCall(prompt));
    }
    for word in prompt.split_inclusive(' ') {
        sleep(Duration::from_millis(100)).await;
        cx.broadcast(&word).await?;
    }
    Ok(Completion::Text(prompt))
}

/// A real tool would pass the idempotency key to its provider.
pub(crate) async fn use_tool(cx: ActivityContext, call: String) -> Result<String, ActivityError> {
    tracing::info!(key = %cx.idempotency_key(), "calling a tool");
    sleep(Duration::from_secs(1)).await;
    Ok(format!("done: {call}"))
}
