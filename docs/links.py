"""An mdBook preprocessor that points links to files outside the book at the repository.

The pages use relative links throughout, so that they also work in a checkout and on a Git host.
"""

import json
import posixpath
import re
import sys

LINK = re.compile(r"(?<=\]\()([^():#\s]+)(?=[#)])")


def resolve(link, page, repository):
    path = posixpath.normpath(posixpath.join("docs", posixpath.dirname(page), link))
    if not path.startswith("docs/") or path == "docs/SUMMARY.md":
        return f"{repository}/blob/main/{path}"
    # mdBook renders README.md as index.html, but does not adjust links to it.
    return re.sub(r"README\.md$", "index.md", link)


def rewrite(items, repository):
    for item in items:
        if isinstance(item, dict) and (chapter := item.get("Chapter")):
            chapter["content"] = LINK.sub(
                lambda link: resolve(link[0], chapter["path"], repository), chapter["content"]
            )
            rewrite(chapter["sub_items"], repository)


# `links.py supports RENDERER` only has to succeed.
if len(sys.argv) == 1:
    context, book = json.load(sys.stdin)
    rewrite(book["items"], context["config"]["output"]["html"]["git-repository-url"])
    json.dump(book, sys.stdout)
