using System.Runtime.CompilerServices;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Collections;

/// <summary>
/// A B+ tree whose nodes are objects of the database. An operation loads the nodes on one path. Transactions that
/// use different keys rarely conflict.
/// </summary>
/// <param name="root">The root, which stays the same object.</param>
internal sealed class Tree<TKey, TValue>(Tracked root)
    where TKey : notnull
{
    /// <summary>A node with more keys is split.</summary>
    public const int KeysMax = 64;

    /// <summary>Creates an empty tree.</summary>
    public static Tracked CreateRoot() => Tracked.Of(new TreeNode<TKey, TValue>());

    /// <summary>Finds a value.</summary>
    public async Task<(bool IsFound, TValue? Value)> FindAsync(TKey key, CancellationToken cancellationToken)
    {
        var (_, leaf) = await UseAsync(key, cancellationToken).ConfigureAwait(false);
        var place = PlaceOf(leaf, key);
        return place >= 0 ? (true, leaf.Values[place]) : default;
    }

    /// <summary>Adds or replaces a value.</summary>
    public async Task SetAsync(TKey key, TValue value, CancellationToken cancellationToken)
    {
        var (path, leaf) = await UseAsync(key, cancellationToken).ConfigureAwait(false);
        var place = PlaceOf(leaf, key);
        if (place >= 0)
        {
            leaf.Values[place] = value;
            return;
        }
        leaf.Keys.Insert(~place, key);
        leaf.Values.Insert(~place, value);
        var full = leaf;
        while (full.Keys.Count > KeysMax)
        {
            if (path.TryPop(out var parent))
            {
                var right = full.SplitOff(full.Keys.Count / 2);
                if (parent.Child == 0)
                {
                    parent.Node.Keys[0] = full.Keys[0]; // The first child can have lower keys than before.
                }
                parent.Node.Keys.Insert(parent.Child + 1, right.Keys[0]);
                parent.Node.Children!.Insert(parent.Child + 1, Tracked.Of(right));
                full = parent.Node;
            }
            else
            {
                var left = full.SplitOff(0);
                var right = left.SplitOff(left.Keys.Count / 2);
                full.Keys = [left.Keys[0], right.Keys[0]];
                full.Children = [Tracked.Of(left), Tracked.Of(right)];
            }
        }
    }

    /// <summary>Removes a value.</summary>
    /// <returns>Whether the key was there.</returns>
    public async Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken)
    {
        var (path, leaf) = await UseAsync(key, cancellationToken).ConfigureAwait(false);
        var place = PlaceOf(leaf, key);
        if (place < 0)
        {
            return false;
        }
        leaf.Keys.RemoveAt(place);
        leaf.Values.RemoveAt(place);
        for (var node = leaf; node.Keys.Count == 0 && path.TryPop(out var parent); node = parent.Node)
        {
            node.RangeChanges++; // Nothing may be added to it any more.
            parent.Node.Keys.RemoveAt(parent.Child);
            parent.Node.Children!.RemoveAt(parent.Child);
            if (parent.Node.Keys.Count == 0 && path.Count == 0)
            {
                parent.Node.Children = null; // The tree is empty, and its root is a leaf again.
            }
        }
        return true;
    }

    /// <summary>Returns entries in the order of their keys, those of a leaf together.</summary>
    /// <param name="from">The lowest key, if there is a limit.</param>
    /// <param name="to">The highest key, if there is a limit.</param>
    /// <param name="cancellationToken">Ends the wait for servers.</param>
    public async IAsyncEnumerable<IReadOnlyList<KeyValuePair<TKey, TValue>>> ScanAsync(
        (bool IsSet, TKey? Key) from, (bool IsSet, TKey? Key) to,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        bool IsWithin(TKey key) => !to.IsSet || KeyOrder<TKey>.Comparer.Compare(key, to.Key) <= 0;

        // Each leaf is found from the root, because the caller may change the tree between two of them.
        for (var next = from; ;)
        {
            var (path, leaf) = await DescendAsync(next, cancellationToken).ConfigureAwait(false);
            UsedIn(leaf)?.Add(next, to);
            var first = next.IsSet ? PlaceOf(leaf, next.Key!) : 0;
            var entries = new List<KeyValuePair<TKey, TValue>>();
            for (var i = first < 0 ? ~first : first; i < leaf.Keys.Count && IsWithin(leaf.Keys[i]); i++)
            {
                entries.Add(new(leaf.Keys[i], leaf.Values[i]));
            }
            while (path.TryPeek(out var last) && last.Child + 1 == last.Node.Keys.Count)
            {
                path.Pop();
            }
            next = path.TryPop(out var turn) ? (true, turn.Node.Keys[turn.Child + 1]) : default;
            if (entries.Count > 0)
            {
                yield return entries;
            }
            if (!next.IsSet || !IsWithin(next.Key!))
            {
                yield break;
            }
        }
    }

    private UsedKeys<TKey>? UsedIn(TreeNode<TKey, TValue> leaf) =>
        root.Session is { NotesReads: true } ? leaf.Used : null;

    /// <summary>Finds the leaf for a key, and notes that the transaction depends on that key.</summary>
    private async ValueTask<(Stack<(TreeNode<TKey, TValue> Node, int Child)> Path, TreeNode<TKey, TValue> Leaf)>
        UseAsync(TKey key, CancellationToken cancellationToken)
    {
        var found = await DescendAsync((true, key), cancellationToken).ConfigureAwait(false);
        UsedIn(found.Leaf)?.Add(key);
        return found;
    }

    /// <summary>Finds the leaf for a key, or the first one.</summary>
    /// <returns>The inner nodes above the leaf, and which child leads to it; and the leaf.</returns>
    private async ValueTask<(Stack<(TreeNode<TKey, TValue> Node, int Child)> Path, TreeNode<TKey, TValue> Leaf)>
        DescendAsync((bool IsSet, TKey? Key) to, CancellationToken cancellationToken)
    {
        var path = new Stack<(TreeNode<TKey, TValue>, int)>();
        var node = await root.LoadAsync<TreeNode<TKey, TValue>>(cancellationToken).ConfigureAwait(false);
        while (node.Children is { } children)
        {
            var place = to.IsSet ? PlaceOf(node, to.Key!) : 0;
            var child = Math.Max(0, place < 0 ? ~place - 1 : place);
            path.Push((node, child));
            node = await children[child].LoadAsync<TreeNode<TKey, TValue>>(cancellationToken).ConfigureAwait(false);
        }
        return (path, node);
    }

    private static int PlaceOf(TreeNode<TKey, TValue> node, TKey key) =>
        node.Keys.BinarySearch(key, KeyOrder<TKey>.Comparer);
}
