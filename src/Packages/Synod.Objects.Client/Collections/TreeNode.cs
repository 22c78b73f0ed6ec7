using System.Text.Json.Serialization;
using Synod.Objects.Client.Records;
using Synod.Objects.Client.Sessions;

namespace Synod.Objects.Client.Collections;

/// <summary>A part of a <see cref="Tree{TKey, TValue}"/> with a record of its own.</summary>
internal sealed class TreeNode<TKey, TValue> : IMergeable
    where TKey : notnull
{
    private UsedKeys<TKey>? _used;

    /// <summary>
    /// The keys of the values. In an inner node, the lowest key of each child; the first child also has all lower keys.
    /// </summary>
    [JsonPropertyName("k")]
    public List<TKey> Keys { get; set; } = [];

    /// <summary>The values; empty in an inner node.</summary>
    [JsonPropertyName("v")]
    public List<TValue> Values { get; set; } = [];

    /// <summary>The nodes below this one; null if it has values.</summary>
    [JsonPropertyName("c")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public List<Tracked>? Children { get; set; }

    /// <summary>
    /// How often the range of the keys has changed. A key that another transaction adds may belong into another node
    /// then.
    /// </summary>
    [JsonPropertyName("r")]
    public int RangeChanges { get; set; }

    /// <summary>
    /// A key belongs into the same leaf until that leaf has other <see cref="RangeChanges"/>, whatever happens above
    /// it. So the leaves alone show whether a read is still right.
    /// </summary>
    bool IMergeable.OnlyLeadsToOthers => Children is not null;

    /// <summary>What the transaction has read or changed in this leaf. It is not stored.</summary>
    internal UsedKeys<TKey> Used => LazyInitializer.EnsureInitialized(ref _used, static () => new());

    /// <summary>Moves the entries from a place on into a new node.</summary>
    public TreeNode<TKey, TValue> SplitOff(int from)
    {
        RangeChanges++;
        var rest = new TreeNode<TKey, TValue>
        {
            Keys = Keys[from..],
            Values = Children is null ? Values[from..] : [],
            Children = Children?[from..],
        };
        Keys.RemoveRange(from, Keys.Count - from);
        Values.RemoveRange(Math.Min(from, Values.Count), rest.Values.Count);
        Children?.RemoveRange(from, rest.Children!.Count);
        return rest;
    }

    /// <inheritdoc/>
    public bool IsAffected(object before, object theirs)
    {
        var old = (TreeNode<TKey, TValue>)before;
        var other = (TreeNode<TKey, TValue>)theirs;
        // A root that had children is a leaf again after the last key was removed.
        if (Children is not null || old.Children is not null
            || RangeChanges != old.RangeChanges || other.RangeChanges != old.RangeChanges)
        {
            return true;
        }
        var known = old.ToDictionary();
        var present = other.ToDictionary();
        return old.Keys.Concat(other.Keys).Any(key => Used.Contains(key) && !HaveSame(key, known, present));
    }

    /// <summary>The used keys come from this leaf, and all others from theirs.</summary>
    public object Merge(object theirs)
    {
        var other = (TreeNode<TKey, TValue>)theirs;
        var merged = other.ToDictionary();
        foreach (var key in other.Keys.Where(Used.Contains))
        {
            merged.Remove(key);
        }
        foreach (var (key, value) in Keys.Zip(Values).Where(entry => Used.Contains(entry.First)))
        {
            merged.Add(key, value);
        }
        return new TreeNode<TKey, TValue>
        {
            Keys = [.. merged.Keys],
            Values = [.. merged.Values],
            RangeChanges = RangeChanges,
        };
    }

    private static bool HaveSame(TKey key, SortedDictionary<TKey, TValue> x, SortedDictionary<TKey, TValue> y) =>
        x.TryGetValue(key, out var one) == y.TryGetValue(key, out var other) && AreStoredAlike(one, other);

    /// <summary>Equals is not enough, because a struct can ignore some of its properties there.</summary>
    private static bool AreStoredAlike(TValue? one, TValue? other)
    {
        if (one is null || other is null)
        {
            return one is null && other is null;
        }
        ReferenceList ofOne = new([], static each => each), ofOther = new([], static each => each);
        return ObjectJson.Write(one, ofOne).AsSpan().SequenceEqual(ObjectJson.Write(other, ofOther))
            && ofOne.All.SequenceEqual(ofOther.All);
    }

    private SortedDictionary<TKey, TValue> ToDictionary()
    {
        var entries = new SortedDictionary<TKey, TValue>(KeyOrder<TKey>.Comparer);
        for (var i = 0; i < Keys.Count; i++)
        {
            entries.Add(Keys[i], Values[i]);
        }
        return entries;
    }
}
