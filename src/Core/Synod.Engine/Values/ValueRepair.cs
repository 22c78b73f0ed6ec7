using Synod.Contracts;
using Synod.Engine.Snapshots;
using Synod.Paxos;
using Synod.Storage.Values;

namespace Synod.Engine.Values;

/// <summary>
/// Fetches damaged values from the peers, and answers their requests. It runs on the apply actor. It asks for one piece
/// at a time: at first all peers, and then the one that has answered. See decision 0049.
/// </summary>
internal sealed class ValueRepair(NodeContext node)
{
    /// <summary>After this time without a piece, and the delay of the links, the next value has its turn.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ReportEvery = TimeSpan.FromMinutes(1);

    private readonly ValueFallback _fallback = new(node);

    /// <summary>The value of the open request, or null.</summary>
    private DamagedValue? _asked;
    private Instant _askedAt;

    /// <summary>The peer to ask; none for all. Further answers would only fill the links.</summary>
    private NodeId _source;
    private Instant? _reportAt;
    private DamagedValue? _deadEnd;

    /// <summary>Until then, the open request or its answer can be in the queue of a slow link.</summary>
    private Instant RepeatAt => _askedAt + Patience + (node.Members.List?.Members ?? [])
        .Select(member => node.Peers.DelayOf(member.Id, PeerLane.Bulk).BeforeReplace).DefaultIfEmpty().Max();

    /// <returns>When the next turn is due.</returns>
    /// <exception cref="StateStorageException">No peer has a damaged value, but the next start restores it.</exception>
    public Instant Turn(Instant now)
    {
        while (node.Queues.ValuesIn.TryTake(out var message))
        {
            if (message.Packet.Piece.IsEmpty)
            {
                Answer(message);
            }
            else
            {
                Take(now, message.Peer, message.Packet);
            }
        }

        if (node.State.Filed is not { Files: { } files } state)
        {
            return Instant.Never;
        }

        if (_fallback.IsSearching || (_fallback.IsAlone && files.Damaged.Count > 0))
        {
            _fallback.Turn(now, state, files);
        }

        if (_fallback.IsAlone)
        {
            files.Damaged.RemoveAll(value => value.Place.IsLost || !state.Needs(value));
            _asked = null;
            ReportDeadEnd(files);
            return files.Damaged.Exists(static value => !value.IsLost) ? now : Instant.Never;
        }

        var awaited = node.State.Awaited is { } value && files.Damaged.Contains(value) ? value : null;
        if (_asked is null || now >= RepeatAt || (awaited is not null && awaited != _asked))
        {
            // The source can lack a value or be gone, and a command must not wait for that to show.
            _source = _asked is null && awaited is null ? _source : NodeId.None;
            AskForNext(now, state, files, awaited);
        }

        return _fallback.IsSearching ? now : _asked is null ? Instant.Never : RepeatAt;
    }

    /// <summary>A write that replaces the key would wait behind the one that needs its value.</summary>
    private void ReportDeadEnd(ValueFiles files)
    {
        if (node.State.Awaited is { IsLost: true } awaited && _deadEnd?.Name.Is(awaited.Name) != true)
        {
            _deadEnd = awaited;
            files.Report?.Invoke(
                $"a write needs the lost value of the key {awaited.Name}, so this member applies no write; "
                + "restore a backup");
        }
    }

    private void AskForNext(Instant now, IFiledStateMachine state, ValueFiles files, DamagedValue? awaited)
    {
        if (files.Damaged.Count > 0)
        {
            _fallback.Turn(now, state, files);
        }

        if (state.Lost.Count > 0)
        {
            // A member that was away can still have one of them.
            var room = ValueFiles.DamagedMax - files.Damaged.Count;
            files.Damaged.AddRange([.. state.Lost.Except(files.Damaged).Take(room)]);
        }

        while (files.Damaged is [var first, ..] && !state.Needs(first))
        {
            files.Damaged.RemoveAt(0);
        }

        if (files.Damaged.Count == 0)
        {
            _asked = null;
            _source = NodeId.None;
            _fallback.EndSilence();
            if (_reportAt is not null)
            {
                files.Report?.Invoke("no damaged value is left");
                _reportAt = null;
            }

            return;
        }

        var value = awaited is not null && files.Damaged.Contains(awaited) ? awaited : files.Damaged[0];
        files.Damaged.Remove(value);
        files.Damaged.Add(value); // A value that no peer has must not hold up the others.
        // A snapshot costs much more than a value, so only a repeated request allows it.
        Ask(now, value, awaited == value && awaited == _asked ? node.State.AppliedUpTo.Next : Slot.Zero);
        if (_reportAt is null || now >= _reportAt.Value)
        {
            _reportAt = now + ReportEvery;
            files.Report?.Invoke(
                $"{value.Damage}; the other members are asked for the key {value.Name}"
                + (awaited is null ? "" : ", and this member applies no write until it has the value"));
        }
    }

    private void Ask(Instant now, DamagedValue value, Slot stalledAt)
    {
        (_asked, _askedAt) = (value, now);
        node.Queues.ValuesOut.TryPost(
            new ValueMessage(_source, new ValuePacket(value.Name, value.Received, default, stalledAt)));
    }

    /// <summary>A piece counts even after the turn of its value. Otherwise a slow link would repair nothing.</summary>
    private void Take(Instant now, NodeId from, ValuePacket packet)
    {
        if (node.State.Filed is not { Files: { } files } state
            || files.Damaged.Find(each => each.Received == packet.Offset && each.Name.Is(packet.Name)) is not { } value)
        {
            return;
        }

        _source = from;
        _fallback.EndSilence();
        if (value.Add(packet.Piece.Span) is { } bytes)
        {
            state.Restore(value, bytes);
            files.Damaged.Remove(value);
            _asked = null;
        }
        else if (value.Received > 0)
        {
            Ask(now, value, Slot.Zero);
        }
    }

    private void Answer(in ValueMessage request)
    {
        var packet = request.Packet;
        if (Find(packet.Name) is { IsEmpty: false } value)
        {
            var piece = value.Slice(packet.Offset, Math.Min(value.Length - packet.Offset, ValuePacket.PieceBytesMax));
            node.Queues.ValuesOut.TryPost(request with { Packet = packet with { Piece = piece.ToArray() } });
        }
        else
        {
            Refuse(request);
        }
    }

    private void Refuse(in ValueMessage request)
    {
        var packet = request.Packet;
        node.State.Filed?.Files?.Damaged.Find(value => value.Name.Is(packet.Name))?.LackedBy.Add(request.Peer);
        if (packet.StalledAt != Slot.Zero && node.State.AppliedUpTo >= packet.StalledAt)
        {
            node.Queues.ValuesOut.TryPost(request with { NeedsSnapshot = true });
        }
    }

    private ReadOnlySpan<byte> Find(ValueName name)
    {
        try
        {
            return node.State.Machine is IFiledStateMachine state ? state.Find(name) : default;
        }
        catch (StateStorageException)
        {
            return default; // The files have noted the damage, or no descriptor is free. The peer asks again.
        }
    }
}
