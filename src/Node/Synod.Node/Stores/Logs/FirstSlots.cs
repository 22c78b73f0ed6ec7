using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Synod.Engine;
using Synod.Engine.Membership;
using Synod.Node.Backup;
using Synod.Node.Cluster;
using Synod.Node.Directories;
using Synod.Node.Stores.Keys;
using Synod.Paxos;
using Synod.Storage.Snapshots;

namespace Synod.Node.Stores.Logs;

/// <summary>
/// Finds the slot at which a new group begins. After a restore or a recovery, its numbers must exceed those that the
/// lost cluster gave out. The first voter takes the compacted revision of its keys, which is at least the
/// <see cref="Epoch"/>, and the others ask. Any thread may use it. See docs/decisions/0088.
/// </summary>
internal sealed class FirstSlots(NodeSetup setup, ClusterInquiry inquiry)
{
    /// <summary>
    /// It lies far below the lowest first slot, so a voter also asks if its keys lag behind those of the first one.
    /// </summary>
    private const long AsksFrom = Epoch.SkippedWithoutClock / 2;

    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(100);

    private readonly ConcurrentDictionary<uint, NodeDirectory> _directories = new();
    private readonly ConcurrentDictionary<uint, Slot> _chosen = new();

    /// <summary>The number of the group follows. In an answer, the slot follows if it is known.</summary>
    private static ReadOnlySpan<byte> Question => "first slot?"u8;

    /// <summary>Decides how a group opens that gives out growing numbers.</summary>
    /// <returns>
    /// The slot for a first snapshot, or zero if it needs none. Null if the group must wait for
    /// <see cref="AgreeAsync"/>, without links. Otherwise it would be founded with an empty log.
    /// </returns>
    public Slot? Open(uint group, NodeDirectory directory, IReadOnlyList<InitialMember> voters, KeysStore keys)
    {
        _directories[group] = directory;
        if (IsFounded(directory) || keys.CompactedRevision < AsksFrom)
        {
            _chosen[group] = Slot.Zero;
            return Slot.Zero;
        }
        foreach (var name in directory.Files.OpenDisk().List())
        {
            if (SnapshotName.TryParse(name, out var written))
            {
                _chosen[group] = written;
                return Slot.Zero;
            }
        }
        if (!setup.Network.HasInquiries || voters.All(voter => voter.Id != keys.Options.Self))
        {
            return Slot.Zero;
        }
        if (voters.Count == 1)
        {
            return OwnChoice(keys);
        }
        return _chosen.TryGetValue(group, out var slot) ? slot : null;
    }

    /// <summary>Asks the other voters until the next <see cref="Open"/> has a slot.</summary>
    public async Task AgreeAsync(uint group, KeysStore keys, CancellationToken cancellation)
    {
        while (true)
        {
            if (keys.Node.Membership.List is { } list && await AskAsync(group, keys, list, cancellation) is { } slot)
            {
                _chosen[group] = slot;
                return;
            }
            await setup.Machine.DelayAsync(AskEvery, cancellation);
        }
    }

    /// <summary>Returns null for other inquiries.</summary>
    public byte[]? Answer(byte[] asked)
    {
        if (asked.Length != Question.Length + 1 || !asked.AsSpan().StartsWith(Question))
        {
            return null;
        }
        var known = KnownSlot(asked[^1])?.Number.ToString(CultureInfo.InvariantCulture) ?? "";
        return [.. Question, .. Encoding.ASCII.GetBytes(known)];
    }

    private static Slot OwnChoice(KeysStore keys) =>
        keys.CompactedRevision < Epoch.SkippedWithoutClock ? Slot.Zero : new((ulong)keys.CompactedRevision);

    private static bool IsFounded(NodeDirectory directory) =>
        directory.Record is { Members.Count: > 0 } or { MemberList.IsEmpty: false };

    private static bool IsUnderstood(InquiryAnswer answer) => answer.Bytes.Span.StartsWith(Question);

    private static Slot? SlotIn(InquiryAnswer answer)
    {
        if (!IsUnderstood(answer))
        {
            return null;
        }
        var text = answer.Bytes.Span[Question.Length..];
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new Slot((ulong)number)
            : null;
    }

    /// <summary>A founding needs the links of all founders. So a later asker joins with an empty log.</summary>
    private Slot? KnownSlot(uint group)
    {
        if (_directories.TryGetValue(group, out var directory) && IsFounded(directory))
        {
            return Slot.Zero;
        }
        return _chosen.TryGetValue(group, out var slot) ? slot : null;
    }

    /// <summary>The first voter needs all answers, because a silent one can have an earlier choice.</summary>
    private async Task<Slot?> AskAsync(uint group, KeysStore keys, MemberList list, CancellationToken cancellation)
    {
        var voters = list.Members.Where(static member => member.IsVoter).ToList();
        var others = voters.Where(voter => voter.Id != keys.Options.Self).Select(inquiry.Locate);
        var answers = await Task.WhenAll(ClusterInquiry.AddressesOf(others)
            .Select(peer => inquiry.AskAsync(peer, [.. Question, (byte)group], cancellation)));
        cancellation.ThrowIfCancellationRequested();
        if (answers.Min(static answer => SlotIn(answer)?.Number) is { } known)
        {
            return new Slot(known);
        }
        return voters[0].Id == keys.Options.Self && answers.All(IsUnderstood) ? OwnChoice(keys) : null;
    }
}
