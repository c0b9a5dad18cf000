"use strict";
// Requests to the process, and the token that they need.

/** The process has this long for a response. A long action is polled, so its requests are short too. */
const RESPONSE_TIMEOUT = 20e3;
const NO_RESPONSE = "The process did not respond.";

/** Sends a request. Resolves to its response, or to null if there is none. */
async function send(path, options = {}) {
  const token = sessionStorage.getItem("token");
  const headers = { ...(token && { Authorization: `Bearer ${token}` }), ...options.headers };
  const response = await fetch(`api/${path}`, { ...options, headers }).catch(() => null);
  if (response?.headers.get("WWW-Authenticate")?.includes('realm="treewarden"')) promptForToken();
  return response;
}

/**
 * Calls the API. Resolves to its JSON, or to an object with `error`. That has `isUnanswered` if the
 * process may not have received the request, or its response was lost.
 */
async function api(path, options = {}) {
  const response = await send(path, { signal: AbortSignal.timeout(RESPONSE_TIMEOUT), ...options });
  if (!response?.ok) return failureOf(response);
  return response.json().catch(() => failureOf(null));
}

/** Describes a missing or unsuccessful response, in the words of the process if it has any. */
async function failureOf(response) {
  const text = await response?.text().catch(() => null);
  if (text == null) return { error: NO_RESPONSE, isUnanswered: true };

  // A proxy in front of the process reports its absence with a status of 500 or more.
  const isUnanswered = response.status >= 500;
  const type = response.headers.get("Content-Type") ?? "";
  const words = type.startsWith("application/json") ? JSON.parse(text).error : type.startsWith("text/plain") && text.trim();
  return { error: words || `The request failed with status ${response.status}.`, isUnanswered };
}

/** Shows the form for the token. */
function promptForToken() {
  if (!$("#login").hidden) return;
  $("#login .error").hidden = !sessionStorage.getItem("token");
  sessionStorage.removeItem("token");
  pause();
  dialog.close();
  $("#login").hidden = false;
  $("main").hidden = true;
  $("#login input").focus();
}

/** Keeps a token until the tab is closed, and leaves the form. */
function signIn(token) {
  sessionStorage.setItem("token", token);
  $("#login").reset();
  $("#login").hidden = true;
  $("main").hidden = false;
}

/** Signs in with the token in a link, and removes it from the address. Returns whether there was one. */
function signInFromLink() {
  const wanted = new URLSearchParams(location.hash.slice(1));
  if (!wanted.has("token")) return false;
  signIn(wanted.get("token"));
  wanted.delete("token");
  history.replaceState(history.state, "", wanted.size ? `#${wanted}` : location.pathname);
  return true;
}

// This runs before the other scripts read the address, also if a link is pasted into an open page.
signInFromLink();
addEventListener("hashchange", () => signInFromLink() && audit());

$("#login").addEventListener("submit", (event) => {
  event.preventDefault();
  signIn($("#login input").value.trim());
  go();
  audit();
});
