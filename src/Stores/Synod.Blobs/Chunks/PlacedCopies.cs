using Synod.Blobs.Placement;
using Synod.Contracts;
using Synod.Paxos;

namespace Synod.Blobs.Chunks;

/// <summary>
/// Stores one chunk on its owners. A substitute takes the copy of an owner that is away or full, and hands it over
/// later. It runs on the actor.
/// </summary>
internal sealed class PlacedCopies(BlobNode node, Layout layout, ChunkPacket request, Func<bool> isAbandoned)
{
    private readonly StoreRound _round = new(request.Id, node.Actor.Now);
    private readonly IReadOnlyList<NodeId> _owners = layout.OwnersOf(request.Id);
    private readonly List<NodeId> _asked = [];
    private readonly TaskCompletionSource _complete = new();

    /// <summary>The holders that have the chunk, or have not answered yet.</summary>
    private readonly List<Holder> _keeping = [];

    /// <summary>Without content, another copy must be read first. So that request has no substitutes.</summary>
    private ChunkStatus _failure = request.Content.IsEmpty ? ChunkStatus.Missing : ChunkStatus.Failed;

    private bool HasMajority => _round.Stored.Count > layout.Copies / 2;

    public StoreRound Begin()
    {
        for (var copy = 0; copy < layout.Copies; copy++)
        {
            AskNext();
        }
        EndIfDecided();
        if (layout.Holders.Count > layout.Copies)
        {
            _round.ReplaceLate = ReplaceLate;
            node.Actor.Start(ReplaceSilentAsync);
        }
        return _round;
    }

    /// <summary>Otherwise two owners that have just lost their power would delay the chunk until its timeout.</summary>
    private async Task ReplaceSilentAsync()
    {
        while (await Task.WhenAny(_round.Result, node.Actor.DelayAsync(node.Options.ResendAfter)) != _round.Result
            && !HasEnded())
        {
            var awaited = _keeping.Select(static holder => holder.Id).Except(_round.Stored);
            if (awaited.Any(holder => node.Calls.IsSilent(holder, _round.BegunAt)))
            {
                AskNext();
            }
        }
    }

    private Task ReplaceLate()
    {
        for (var copy = _round.Stored.Count; copy < layout.Copies && !_round.Ended.IsCompleted; copy++)
        {
            AskNext();
        }
        return _complete.Task;
    }

    private bool HasEnded() => _round.Result.IsCompleted || isAbandoned();

    private bool IsFull(Holder holder) => node.Placement.Reports.Of(holder.Id)?.IsFull == true;

    /// <summary>A full owner comes last. It may still have the chunk, or room for a short one.</summary>
    private void AskNext()
    {
        var next = layout.Holders
            .Where(holder => !_asked.Contains(holder.Id) && node.Calls.Reaches(holder.Id)
                && (_owners.Contains(holder.Id) || !(request.Content.IsEmpty || IsFull(holder))))
            .MinBy(holder => (
                IsFull(holder), _keeping.Exists(holder.SharesZoneWith), !_owners.Contains(holder.Id),
                SplitMix64.Mix((ulong)request.Id.Low + holder.Id.Number)));
        if (next is not null)
        {
            _asked.Add(next.Id);
            _keeping.Add(next);
            var call = node.Calls.CallAsync(next.Id, request, HasEnded);
            node.Actor.Start(async () => Take(next, await call));
        }
    }

    private void Take(Holder holder, ChunkPacket answer)
    {
        if (answer.Status == ChunkStatus.Done)
        {
            _round.Stored.Add(holder.Id);
        }
        else
        {
            _keeping.Remove(holder);
            _failure = answer.Status == ChunkStatus.NoSpace ? answer.Status : _failure;
            // After the end, only a refusal gets a substitute. An owner that is just slow fetches its copy later.
            if (!HasEnded() || (HasMajority && answer.Message == ChunkMessage.Answer))
            {
                AskNext();
            }
        }
        EndIfDecided();
    }

    private void EndIfDecided()
    {
        if (_round.Stored.Count >= layout.Copies)
        {
            _complete.TrySetResult();
        }
        var hasEnded = _keeping.Count == _round.Stored.Count;
        if (hasEnded)
        {
            _round.End();
        }
        if (HasMajority || hasEnded)
        {
            _round.Decide(HasMajority ? ChunkStatus.Done : _failure);
        }
    }
}
