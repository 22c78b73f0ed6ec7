using System.Text;
using Synod.Protocol.ZeroMq;

namespace Synod.Client.ZeroMq;

/// <summary>The effect of an update on a copy.</summary>
internal enum UpdateEffect
{
    /// <summary>The copy has the update now.</summary>
    Applied,

    /// <summary>The copy had it already, for example from another server.</summary>
    Known,

    /// <summary>Something is missing before the update. The copy needs a new snapshot.</summary>
    Gap,
}

/// <summary>
/// A copy of all keys with a prefix. It contains exactly the state of the store at its revision, whatever updates are
/// lost or repeated, and from whatever servers they come. It does no I/O.
/// </summary>
internal sealed class SubtreeCopy
{
    private const int HeadFrames = 3;
    private const int FramesPerChange = 3;

    private SortedDictionary<string, Frame> _keys = new(StringComparer.Ordinal);

    /// <summary>The revision of the copy; 0 before the first snapshot.</summary>
    public long Revision { get; private set; }

    /// <summary>The history that the revision belongs to.</summary>
    public long Origin { get; set; }

    /// <summary>The keys. Each character of a key is one byte.</summary>
    public IReadOnlyDictionary<string, Frame> Keys => _keys;

    /// <summary>What to subscribe to, in order to get all updates after this revision.</summary>
    public Frame TopicOf(Frame prefix) => new((byte[])
    [
        .. Encoding.ASCII.GetBytes(FormattableString.Invariant($"{Revision}@{Origin} ")),
        .. prefix.Bytes.Span,
    ]);

    /// <summary>Takes an update: topic, previous revision, revision, and three frames for each change.</summary>
    /// <param name="update">The update.</param>
    /// <param name="changes">Receives the changes.</param>
    public UpdateEffect Take(Message update, ICollection<KeyUpdate> changes)
    {
        if (update[1].Span.SequenceEqual("error"u8))
        {
            throw new RefusedException(isUnknown: false, "denied", Encoding.UTF8.GetString(update[2].Span));
        }
        var previous = new Frame(update[1]).ToInt64();
        var revision = new Frame(update[2]).ToInt64();
        if (previous > Revision)
        {
            return UpdateEffect.Gap;
        }
        if (revision <= Revision)
        {
            return UpdateEffect.Known;
        }
        Revision = revision;
        for (var index = HeadFrames; index + FramesPerChange <= update.Count; index += FramesPerChange)
        {
            var isDeleted = update[index].Span.SequenceEqual("delete"u8);
            Change(update[index + 1], isDeleted ? (Frame?)null : new Frame(update[index + 2]), changes);
        }
        return UpdateEffect.Applied;
    }

    /// <summary>Replaces the copy with a snapshot.</summary>
    /// <param name="revision">The revision of the snapshot.</param>
    /// <param name="keys">All keys.</param>
    /// <param name="changes">Receives the differences from the old copy.</param>
    public void Replace(
        long revision, IEnumerable<KeyValuePair<Frame, VersionedValue>> keys, ICollection<KeyUpdate> changes)
    {
        var old = _keys;
        _keys = new(StringComparer.Ordinal);
        Revision = revision;
        foreach (var (key, found) in keys)
        {
            var text = Encoding.Latin1.GetString(key.Bytes.Span);
            if (old.Remove(text, out var value) && value.Bytes.Span.SequenceEqual(found.Value.Bytes.Span))
            {
                _keys[text] = value;
            }
            else
            {
                Change(key.Bytes, found.Value, changes);
            }
        }
        foreach (var deleted in old.Keys)
        {
            Change(Encoding.Latin1.GetBytes(deleted), null, changes);
        }
    }

    private void Change(ReadOnlyMemory<byte> key, Frame? value, ICollection<KeyUpdate> changes)
    {
        var text = Encoding.Latin1.GetString(key.Span);
        if (value is { } present)
        {
            _keys[text] = present;
        }
        else
        {
            _keys.Remove(text);
        }
        changes.Add(new KeyUpdate(Revision, new Frame(key), value));
    }
}
