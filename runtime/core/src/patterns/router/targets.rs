//! [`Targets`]: the list of a router's targets, as a B-tree whose nodes are copied on write.
//!
//! A sender keeps its snapshot of the list until its message is queued or its ask has ended. A change
//! copies only the nodes on the path to one page, and only if a snapshot shares them.

use std::{
    cmp::Ordering,
    fmt,
    ops::{Index, Range},
    slice,
    sync::{
        Arc,
        atomic::{self, AtomicU64},
    },
};

use super::target::Target;
use crate::base::hash::mix;

/// The most targets in a page.
const PAGE_MAX: usize = if cfg!(test) { 16 } else { 128 };

/// The most children of a branch.
const BRANCH_MAX: usize = 8;

/// A snapshot of a router's targets. It is cheap to clone, and a change leaves the clones as they are.
///
/// Change it through the router's [`Balancer`](super::Balancer), in logarithmic time.
pub struct Targets<T> {
    root: Arc<Node<T>>,
    len: usize,
    /// Only the clones of a list have the same version.
    version: u64,
}

#[derive(Clone)]
enum Node<T> {
    Page(Page<T>),
    /// It has children, and none of them is empty.
    Branch(Vec<Child<T>>),
}

#[derive(Clone)]
struct Page<T> {
    targets: Vec<T>,
    /// The [`mix`] of each target's identity. A keyed message reads all of them, and nothing else.
    mixed_identities: Vec<u64>,
}

#[derive(Clone)]
struct Child<T> {
    /// The number of targets in the earlier children of the same branch.
    start: usize,
    /// The start of the next child.
    end: usize,
    node: Arc<Node<T>>,
}

fn new_version() -> u64 {
    static VERSIONS: AtomicU64 = AtomicU64::new(0);
    VERSIONS.fetch_add(1, atomic::Ordering::Relaxed)
}

impl<T> Targets<T> {
    fn new(root: Node<T>) -> Self {
        Self {
            len: root.len(),
            root: Arc::new(root),
            version: new_version(),
        }
    }

    /// Returns the number of targets.
    #[must_use]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Returns whether there is no target.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns a number that only this list and its unchanged clones have.
    #[must_use]
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Returns the target at `index`, if there is one.
    #[must_use]
    pub fn get(&self, index: usize) -> Option<&T> {
        let (page, offset) = self.page_of(index);
        page.targets.get(offset)
    }

    /// Returns the targets in order.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &T> {
        Iter::new(self)
    }

    /// Searches a sorted list, like [`slice::binary_search_by`].
    ///
    /// # Errors
    ///
    /// If no target matches, returns the index at which an insertion keeps the order.
    pub fn binary_search_by(
        &self,
        mut compare: impl FnMut(&T) -> Ordering,
    ) -> Result<usize, usize> {
        let mut range = 0..self.len;
        while !range.is_empty() {
            let middle = range.start.midpoint(range.end);
            match compare(&self[middle]) {
                Ordering::Less => range.start = middle + 1,
                Ordering::Equal => return Ok(middle),
                Ordering::Greater => range.end = middle,
            }
        }
        Err(range.start)
    }

    /// Returns the first index in `range` whose target is wanted. The range must be within the list.
    #[inline]
    pub(super) fn position(
        &self,
        mut range: Range<usize>,
        is_wanted: impl Fn(&T) -> bool,
    ) -> Option<usize> {
        while !range.is_empty() {
            let targets = self.targets_from(range.start);
            let targets = &targets[..targets.len().min(range.len())];

            // The compiler unrolls a group. The loop would otherwise cost as much as a cheap test.
            let groups = targets.as_chunks::<8>().0.iter();
            let unwanted = groups.take_while(|group| !group.iter().any(&is_wanted));
            let skipped = 8 * unwanted.count();
            if let Some(offset) = targets[skipped..].iter().position(&is_wanted) {
                return Some(range.start + skipped + offset);
            }
            range.start += targets.len();
        }
        None
    }

    /// Returns the mixed identities from `index` to the end of its page.
    pub(super) fn mixed_identities_from(&self, index: usize) -> &[u64] {
        let (page, offset) = self.page_of(index);
        &page.mixed_identities[offset..]
    }

    fn targets_from(&self, index: usize) -> &[T] {
        let (page, offset) = self.page_of(index);
        &page.targets[offset..]
    }

    /// Returns the page that has the target `index`, or else the last page, and the offset in it.
    #[inline]
    fn page_of(&self, mut index: usize) -> (&Page<T>, usize) {
        let mut node = &*self.root;
        loop {
            match node {
                Node::Page(page) => return (page, index),
                Node::Branch(children) => {
                    let child = &children[child_at(children, index)];
                    index -= child.start;
                    node = &child.node;
                }
            }
        }
    }
}

impl<T: Target + Clone> Targets<T> {
    pub(super) fn insert(&mut self, index: usize, target: T) {
        let root = Arc::make_mut(&mut self.root);
        if let Some(second) = root.insert(index, target) {
            let first = std::mem::replace(root, Node::empty());
            *root = Node::branch([first, second]);
        }
        self.len += 1;
        self.version = new_version();
    }

    pub(super) fn remove(&mut self, index: usize) -> T {
        let removed = Arc::make_mut(&mut self.root).remove(index);
        while let Node::Branch(children) = &*self.root
            && let [only] = &children[..]
        {
            self.root = only.node.clone();
        }
        self.len -= 1;
        self.version = new_version();
        removed
    }
}

impl<T: Target> Node<T> {
    fn page(targets: Vec<T>) -> Self {
        let identities = targets.iter().map(Target::identity);
        Self::Page(Page {
            mixed_identities: identities.map(mix).collect(),
            targets,
        })
    }
}

impl<T> Node<T> {
    fn empty() -> Self {
        Self::Page(Page {
            targets: Vec::new(),
            mixed_identities: Vec::new(),
        })
    }

    fn branch(nodes: impl IntoIterator<Item = Self>) -> Self {
        let mut children = Vec::from_iter(nodes.into_iter().map(Child::new));
        renumber(&mut children, 0);
        Self::Branch(children)
    }

    /// Returns the number of targets below this node.
    fn len(&self) -> usize {
        match self {
            Self::Page(page) => page.targets.len(),
            Self::Branch(children) => children[children.len() - 1].end,
        }
    }

    fn width(&self) -> usize {
        match self {
            Self::Page(page) => page.targets.len(),
            Self::Branch(children) => children.len(),
        }
    }
}

impl<T: Target + Clone> Node<T> {
    /// Inserts a target. If the node is then too wide, this splits off and returns its second part.
    fn insert(&mut self, index: usize, target: T) -> Option<Self> {
        match self {
            Self::Page(page) => {
                page.mixed_identities.insert(index, mix(target.identity()));
                page.targets.insert(index, target);

                // A list that grows at its end keeps its pages full, which makes scans faster.
                let split = if index == PAGE_MAX {
                    PAGE_MAX
                } else {
                    PAGE_MAX / 2
                };
                (page.targets.len() > PAGE_MAX).then(|| {
                    page.mixed_identities.truncate(split);
                    Self::page(page.targets.split_off(split))
                })
            }
            Self::Branch(children) => {
                let at = child_at(children, index);
                let Child { start, node, .. } = &mut children[at];
                if let Some(second) = Arc::make_mut(node).insert(index - *start, target) {
                    children.insert(at + 1, Child::new(second));
                }

                renumber(children, at);
                (children.len() > BRANCH_MAX).then(|| {
                    let mut second = children.split_off(BRANCH_MAX / 2);
                    renumber(&mut second, 0);
                    Self::Branch(second)
                })
            }
        }
    }

    fn remove(&mut self, index: usize) -> T {
        let children = match self {
            Self::Page(page) => {
                page.mixed_identities.remove(index);
                return page.targets.remove(index);
            }
            Self::Branch(children) => children,
        };
        let at = child_at(children, index);
        let Child { start, node, .. } = &mut children[at];
        let removed = Arc::make_mut(node).remove(index - *start);

        // Without merges, a list that has shrunk could have a page for each target.
        let width = node.width();
        let width_max = match **node {
            Self::Page(_) => PAGE_MAX,
            Self::Branch(_) => BRANCH_MAX,
        };
        let fits = |other: &Child<T>| width + other.node.width() <= width_max;
        if width == 0 {
            children.remove(at);
        } else if children.get(at + 1).is_some_and(fits) {
            merge(children, at);
        } else if at > 0 && fits(&children[at - 1]) {
            merge(children, at - 1);
        }
        renumber(children, at.saturating_sub(1));
        removed
    }
}

impl<T> Child<T> {
    /// Creates a child, whose branch must then be [renumbered](renumber).
    fn new(node: Node<T>) -> Self {
        Self {
            start: 0,
            end: 0,
            node: Arc::new(node),
        }
    }
}

/// Returns the position of the child that has the target `index`, or else that of the last child.
#[inline]
fn child_at<T>(children: &[Child<T>], index: usize) -> usize {
    children.partition_point(|child| child.start <= index) - 1
}

/// Updates the ranges of the children from the position `from` on.
fn renumber<T>(children: &mut [Child<T>], from: usize) {
    let (earlier, later) = children.split_at_mut(from);
    let mut start = earlier.last().map_or(0, |last| last.end);
    for child in later {
        child.start = start;
        start += child.node.len();
        child.end = start;
    }
}

/// Appends the child after `first` to that child.
fn merge<T: Clone>(children: &mut Vec<Child<T>>, first: usize) {
    let second = Arc::unwrap_or_clone(children.remove(first + 1).node);
    match (Arc::make_mut(&mut children[first].node), second) {
        (Node::Page(first), Node::Page(second)) => {
            first.targets.extend(second.targets);
            first.mixed_identities.extend(second.mixed_identities);
        }
        (Node::Branch(first), Node::Branch(second)) => {
            first.extend(second);
            renumber(first, 0);
        }
        _ => unreachable!("all pages have the same depth"),
    }
}

/// Divides `items` into nodes of this width.
fn nodes_of<I, T>(items: Vec<I>, width: usize, node: impl Fn(Vec<I>) -> Node<T>) -> Vec<Node<T>> {
    let count = items.len().div_ceil(width);
    let mut items = items.into_iter();
    let nodes = (0..count).map(|_| node(items.by_ref().take(width).collect()));
    nodes.collect()
}

impl<T: Target> FromIterator<T> for Targets<T> {
    fn from_iter<I: IntoIterator<Item = T>>(targets: I) -> Self {
        let mut nodes = nodes_of(Vec::from_iter(targets), PAGE_MAX, Node::page);
        while nodes.len() > 1 {
            nodes = nodes_of(nodes, BRANCH_MAX, Node::branch);
        }
        nodes.pop().map_or_else(Self::default, Self::new)
    }
}

impl<T> Default for Targets<T> {
    fn default() -> Self {
        Self::new(Node::empty())
    }
}

impl<T> Clone for Targets<T> {
    fn clone(&self) -> Self {
        Self {
            root: self.root.clone(),
            ..*self
        }
    }
}

impl<T> Index<usize> for Targets<T> {
    type Output = T;

    #[inline]
    fn index(&self, index: usize) -> &T {
        let (page, offset) = self.page_of(index);
        &page.targets[offset]
    }
}

impl<T> fmt::Debug for Targets<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Targets({})", self.len)
    }
}

/// The targets of a list, in order.
pub(super) struct Iter<'a, T> {
    targets: &'a Targets<T>,
    indices: Range<usize>,
    page: slice::Iter<'a, T>,
}

impl<'a, T> Iter<'a, T> {
    pub(super) fn new(targets: &'a Targets<T>) -> Self {
        Self {
            targets,
            indices: 0..targets.len,
            page: [].iter(),
        }
    }
}

impl<'a, T> Iterator for Iter<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        let index = self.indices.next()?;
        if self.page.len() == 0 {
            self.page = self.targets.targets_from(index).iter();
        }
        self.page.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.indices.size_hint()
    }
}

impl<T> ExactSizeIterator for Iter<'_, T> {}

#[cfg(test)]
mod tests {
    use treewarden_base::random::Random;

    use super::*;
    use crate::patterns::router::send::tests::Peer;

    fn numbers(targets: &Targets<Peer>) -> Vec<u64> {
        for (index, peer) in targets.iter().enumerate().step_by(7) {
            assert_eq!(
                targets.mixed_identities_from(index)[0],
                mix(peer.identity())
            );
        }
        targets.iter().map(Peer::identity).collect()
    }

    #[test]
    fn list_behaves_like_a_vector_and_snapshots_never_change() {
        for seed in 0..4 {
            let mut random = Random::new(seed);
            let mut expected = Vec::from_iter(0..100 * seed);
            let mut targets: Targets<_> = expected.iter().copied().map(Peer::numbered).collect();

            // The list grows to several levels, and then shrinks to nothing.
            for step in 1000.. {
                let (snapshot, before) = (targets.clone(), expected.clone());
                if step < 1500 && (expected.is_empty() || !random.one_in(4)) {
                    let index = random.below(2 * expected.len()).min(expected.len());
                    targets.insert(index, Peer::numbered(step));
                    expected.insert(index, step);
                } else if expected.is_empty() {
                    break;
                } else {
                    let index = random.below(expected.len());
                    assert_eq!(targets.remove(index).identity(), expected.remove(index));
                }
                assert_eq!(numbers(&targets), expected, "seed {seed}");
                assert_eq!(numbers(&snapshot), before, "seed {seed}");

                let end = random.below(expected.len() + 1);
                let range = random.below(end)..end;
                let wanted = range.clone().find(|&index| expected[index] % 23 == 0);
                let found = targets.position(range, |peer| peer.identity() % 23 == 0);
                assert_eq!(found, wanted, "seed {seed}");
                assert!(targets.get(expected.len()).is_none(), "seed {seed}");
            }
        }
    }
}
