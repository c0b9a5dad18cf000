//! An operator can trust the dashboard: its verdict is true, its actions are safe, and it can be
//! navigated.

mod actions;
mod breaks;
mod navigation;
mod orders;
mod views;

use treewarden_test_support::until_async;

use crate::operate::common::browser::Browser;

use super::open;

/// The key codes of WebDriver.
const ENTER: &str = "\u{E007}";
const TAB: &str = "\u{E004}";

/// Waits until an expression is true in the page.
async fn until_true(browser: &Browser, expression: &str) {
    let script = format!("return Boolean({expression})");
    until_async(expression, async || browser.run(&script).await == true).await;
}

/// Waits for the visible element with this selector whose text starts with `label`, gives it the
/// focus, and presses Enter.
async fn activate(browser: &Browser, selector: &str, label: &str) {
    let focus = format!(
        "const it = [...document.querySelectorAll({selector:?})]
             .find((it) => it.checkVisibility() && it.textContent.startsWith({label:?}));
         it?.focus();
         return it != null"
    );
    let what = format!("{selector} offers {label:?}");
    until_async(&what, async || browser.run(&focus).await == true).await;
    browser.press(ENTER).await;
}

/// Replaces the text of an input field by typing, and leaves the focus there.
async fn type_into(browser: &Browser, selector: &str, text: &str) {
    let field = format!("document.querySelector({selector:?})");
    until_true(browser, &format!("{field}?.checkVisibility()")).await;
    browser
        .run(&format!("{field}.value = ''; {field}.focus()"))
        .await;
    browser.press(text).await;
}

/// Confirms the action whose form is open.
async fn confirm(browser: &Browser) {
    type_into(browser, "dialog [name=by]", &format!("eve{ENTER}")).await;
}

/// Runs an action of a row in the tree, and closes its result.
async fn act_on_row(browser: &Browser, path: &str, verb: &str) {
    activate(browser, &format!("[data-act='{path}']"), "").await;
    activate(browser, "dialog li button", verb).await;
    confirm(browser).await;
    browser.until_text("dialog", "Done:").await;
    activate(browser, "dialog button", "Close").await;
}
