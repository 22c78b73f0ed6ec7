using Synod.Blobs.Ledger;
using Synod.Contracts.Memory;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>Stores chunks on a quorum, and finds them on other nodes. It runs on the actor.</summary>
#pragma warning disable CA1001 // The semaphore has no handle.
internal sealed class ChunkCopies(BlobNode node)
#pragma warning restore CA1001
{
    /// <summary>So many rounds that the ledger does not admit are repeated at once, and with a new timeout.</summary>
    private const int QuickRepetitionsMax = 3;

    /// <summary>The most chunks that this node has read for copies, because too few members had them.</summary>
    private const int SpreadMax = 3;

    private readonly SemaphoreSlim _spreading = new(SpreadMax);

    /// <summary>
    /// Sends a chunk to all voters, or to its owners, and waits for a majority. Without content, existing copies are
    /// used.
    /// </summary>
    /// <returns>The number of the configuration whose quorum has the chunk.</returns>
    public async Task<ulong> StoreAsync(ChunkPacket request, Func<bool> isAbandoned)
    {
        var deadline = node.Actor.Now + node.Options.TransferTimeout;
        for (var repetitions = 0; ;)
        {
            var voters = node.Members.Voters;
            switch (await TryStoreAsync(voters, request, isAbandoned))
            {
                case ChunkStatus.Done:
                    return voters.Number;
                case null when ++repetitions <= QuickRepetitionsMax && !isAbandoned():
                    deadline = node.Actor.Now + node.Options.TransferTimeout;
                    break;
                case ChunkStatus.NoSpace:
                    throw new BlobException(BlobFailure.NoSpace, "No quorum of nodes has free disk space.");
                case ChunkStatus.Missing when request.Content.IsEmpty && !isAbandoned():
                    return await SpreadAsync(request.Id, isAbandoned);
                case var _ when node.Actor.Now >= deadline || isAbandoned():
                    throw new BlobException(BlobFailure.Unavailable, "No quorum of nodes has stored the content.");
                default:
                    await node.Actor.DelayAsync(node.Options.RetryAfter);
                    break;
            }
        }
    }

    /// <summary>Reads a chunk that this node lacks, and keeps it if it should have it.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(ChunkId id)
    {
        var keeps = !node.Placement.IsOn || node.Placement.Layout?.OwnersOf(id).Contains(node.Environment.Self) == true;
        var (found, isLost) = await FetchAsync(new(keeps ? ChunkMessage.Fetch : ChunkMessage.Read, id), Anyone);
        var content = found ?? throw new BlobException(BlobFailure.Missing, $"No reachable node has the chunk {id}.")
        {
            IsLost = isLost,
        };
        if (keeps)
        {
            await KeepAsync(id, content);
        }
        return content;

        // A member whose reports are lost can still send the chunk.
        static bool Anyone(NodeId peer) => true;
    }

    /// <summary>
    /// Copies a chunk from another node. The status is Missing only if all that could have it say so.
    /// </summary>
    /// <remarks>The link to a dead member can stay open. A pass would wait for it once for each lost chunk.</remarks>
    public async Task<ChunkStatus> RepairAsync(ChunkId id) =>
        await FetchAsync(new(ChunkMessage.Fetch, id), node.Calls.IsPresent) switch
        {
            ({ } content, _) => await KeepAsync(id, content),
            (_, var isLost) => isLost ? ChunkStatus.Missing : ChunkStatus.Failed,
        };

    /// <summary>The last copies of a round are sent after its upload has released the content.</summary>
    private static async Task HoldAsync(ReadOnlyMemory<byte> content, StoreRound round)
    {
        LentMemory.Hold(content);
        await round.Ended;
        LentMemory.Release(content);
    }

    private async Task<ulong> SpreadAsync(ChunkId id, Func<bool> isAbandoned)
    {
        await _spreading.WaitAsync();
        try
        {
            return isAbandoned()
                ? throw new BlobException(BlobFailure.Unavailable, "The upload has ended.")
                : await StoreAsync(new ChunkPacket(ChunkMessage.Keep, id, await node.ReadAsync(id)), isAbandoned);
        }
        finally
        {
            _spreading.Release();
        }
    }

    private async Task<ChunkStatus> KeepAsync(ChunkId id, ReadOnlyMemory<byte> content)
    {
        var status = await node.Local.KeepAsync(id, content);
        node.Counters.Repaired += status == ChunkStatus.Done ? 1 : 0;
        return status;
    }

    /// <summary>Returns null if a majority has stored the chunk, but the ledger does not admit that round.</summary>
    private async Task<ChunkStatus?> TryStoreAsync(Configuration voters, ChunkPacket request, Func<bool> isAbandoned)
    {
        try
        {
            var (ledger, layout) =
                node.Placement.MayBeOn ? await node.Ledger.WithLayoutAsync() : (CopyLedger.Empty, null);
            var round = layout is { Table: not null }
                ? new PlacedCopies(node, layout, request, isAbandoned).Begin()
                : AskVoters(voters, request, isAbandoned);
            node.Actor.Start(() => HoldAsync(request.Content, round));
            var status = await round.Result;
            return status != ChunkStatus.Done || !node.Placement.MayBeOn
                || await node.Admission.AdmitAsync(round, ledger, layout)
                ? status
                : null;
        }
        catch (BlobException e) when (e.Failure == BlobFailure.Unknown)
        {
            return ChunkStatus.Failed; // Only a write of the ledger is in doubt, so the caller can try again.
        }
    }

    private StoreRound AskVoters(Configuration voters, ChunkPacket request, Func<bool> isAbandoned)
    {
        var round = new StoreRound(request.Id, node.Actor.Now);
        var (holders, open, failure) = (MemberSet.Empty, voters.Voters.Count, ChunkStatus.Failed);
        foreach (var voter in voters.Voters)
        {
            node.Actor.Start(async () =>
            {
                var status = (await node.Calls.CallAsync(voter, request, HasEnded)).Status;
                if (status == ChunkStatus.Done)
                {
                    holders = holders.With(voters.PlaceOf(voter));
                    round.Stored.Add(voter);
                }
                failure = status is ChunkStatus.Missing or ChunkStatus.NoSpace ? status : failure;
                var isStored = voters.Quorums.IsPhase2Quorum(holders);
                if (--open == 0)
                {
                    round.End();
                }
                if (open == 0 || isStored)
                {
                    round.Decide(isStored ? ChunkStatus.Done : failure);
                }
                else if (status == ChunkStatus.Missing && !round.Result.IsCompleted)
                {
                    // Sending the content to this voter is faster than waiting for a silent one.
                    await node.Actor.DelayAsync(node.Options.RetryAfter);
                    round.Decide(ChunkStatus.Missing);
                }
            });
        }
        return round;

        bool HasEnded() => round.Result.IsCompleted || isAbandoned();
    }

    /// <summary>
    /// A move can overtake the search: the new owner says Missing, and then the old one has deleted its copy.
    /// </summary>
    private async Task<(ReadOnlyMemory<byte>? Content, bool IsLost)> FetchAsync(
        ChunkPacket request, Func<NodeId, bool> isAwaited)
    {
        var voters = node.Members.Voters.Voters;
        if (!node.Placement.IsOn)
        {
            return await SearchAsync(request, voters, voters, isAwaited);
        }
        var members = node.Environment.Placement!.Roll()!.Members.Select(static member => member.Id)
            .Union(node.Placement.Layout?.Holders.Select(static holder => holder.Id) ?? []);
        var owners = node.Placement.Layout?.OwnersOf(request.Id) ?? voters;
        var first = await SearchAsync(request, owners, members, isAwaited);
        return first.Content is null ? await SearchAsync(request, owners, members, isAwaited) : first;
    }

    /// <summary>
    /// Asks the owners in turn, the nearest first, and then the other members. A silent one delays the next only
    /// briefly. One whose answers can be in the queue of a slow link is not silent.
    /// </summary>
    private async Task<(ReadOnlyMemory<byte>? Content, bool IsLost)> SearchAsync(
        ChunkPacket request, IReadOnlyList<NodeId> owners, IEnumerable<NodeId> couldHaveIt,
        Func<NodeId, bool> isAwaited)
    {
        var found = new TaskCompletionSource<ReadOnlyMemory<byte>>();
        List<(NodeId Peer, Task Answer)> asked = [];
        var hasEnded = false;
        List<NodeId> lacking = [node.Environment.Self];
        var nearest = owners.OrderBy(owner => node.Calls.DelayOf(owner).BeforeRepeat);
        foreach (var peer in nearest.Union(node.Calls.Connected).ToList())
        {
            if (peer != node.Environment.Self && !found.Task.IsCompleted)
            {
                asked.Add((peer, AskAsync(peer)));
                var (ended, askedAt) = (Task.WhenAny(found.Task, asked[^1].Answer), node.Actor.Now);
                do
                {
                    var patience = node.Options.RetryAfter + (node.Calls.DelayOf(peer).RoundTrip * 2);
                    await Task.WhenAny(ended, node.Actor.DelayAsync(patience));
                }
                while (!ended.IsCompleted && node.Calls.IsDelayedByLink(peer, askedAt));
            }
        }
        var awaited = asked.Where(each => isAwaited(each.Peer));
        await Task.WhenAny(found.Task, Task.WhenAll(awaited.Select(static each => each.Answer)));
        hasEnded = true;
        return found.Task.IsCompleted ? (await found.Task, false)
            : (default(ReadOnlyMemory<byte>?), !couldHaveIt.Except(lacking).Any());

        async Task AskAsync(NodeId peer)
        {
            var answer = await node.Calls.CallAsync(peer, request, () => hasEnded || found.Task.IsCompleted);
            if (answer.Status == ChunkStatus.Missing)
            {
                lacking.Add(peer);
            }
            else if (answer.Status == ChunkStatus.Done && request.IsContentOf(answer))
            {
                found.TrySetResult(answer.Content);
            }
        }
    }
}
