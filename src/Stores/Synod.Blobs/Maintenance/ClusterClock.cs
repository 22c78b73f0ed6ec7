using Synod.Blobs.Chunks;
using Synod.Blobs.Metadata;
using Synod.Paxos;

namespace Synod.Blobs.Maintenance;

/// <summary>
/// Compares the clocks of the voters, so that a minority lets nothing expire early (decision 0056). A clock that
/// is ahead would end objects too soon, and one that is behind would give new objects an old time.
/// </summary>
internal sealed class ClusterClock(BlobNode node)
{
    private static readonly TimeSpan CompareEvery = TimeSpan.FromMinutes(1);

    /// <summary>No content has this address. So a member that does not know the question answers Missing.</summary>
    private static readonly ChunkPacket Question = new(ChunkMessage.Fetch, default);

    private volatile Comparison? _last;

    /// <summary>Returns null for a request that is no question for the time.</summary>
    public ReadOnlyMemory<byte>? AnswerTo(ChunkPacket request) =>
        request.Id == Question.Id && node.Environment.Clock is { } clock
            ? RecordCodec.Write((ulong)clock().UtcTicks)
            : default(ReadOnlyMemory<byte>?);

    public async Task RunAsync()
    {
        for (var links = -1L; ; await node.Actor.DelayAsync(node.Options.ResendAfter))
        {
            if (node.Environment.Members() is not null
                && (links != node.Calls.LinksOpened || !(node.Actor.Now - _last?.At < CompareEvery)))
            {
                links = node.Calls.LinksOpened;
                await CompareAsync();
            }
        }
    }

    /// <summary>Corrects a reading of this node's clock if it is behind. Any thread may call it.</summary>
    public async ValueTask<DateTimeOffset> CorrectAsync(DateTimeOffset own)
    {
        if (_last is null && node.Environment.Clock is not null && !await node.Actor.RunAsync(WaitForComparisonAsync))
        {
            throw new BlobException(BlobFailure.Unavailable, "This node cannot compare its clock with a majority.");
        }
        return _last is { } last && last.Late + (node.Actor.Now - last.At) is var floor && floor > own ? floor : own;
    }

    /// <summary>Returns a time that a majority of the clocks have reached; null if too few voters answer.</summary>
    public async Task<DateTimeOffset?> CompareAsync()
    {
        if (node.Environment.Clock is not { } clock)
        {
            return null;
        }
        var (voters, hasEnded) = (node.Members.Voters.Voters, false);
        List<DateTimeOffset> times = [];
        var others = voters.Where(voter => voter != node.Environment.Self).ToList();

        // With the own clock, these answers are a majority. The learner of a single voter needs one too.
        var answersMin = Math.Max(voters.Count / 2, Math.Min(1, others.Count));
        var enough = new TaskCompletionSource();
        var all = Task.WhenAll(others.Select(AskAsync));
        await Task.WhenAny(all, enough.Task);
        await Task.WhenAny(all, node.Actor.DelayAsync(node.Options.RetryAfter));
        hasEnded = true;
        if (times.Count < answersMin)
        {
            return null;
        }
        DateTimeOffset[] sorted = [.. times.Append(clock()).Order()];
        _last = new Comparison(sorted[answersMin], node.Actor.Now);
        return sorted[^(answersMin + 1)];

        async Task AskAsync(NodeId voter)
        {
            if (await node.Calls.CallAsync(voter, Question, () => hasEnded) is { Status: ChunkStatus.Done } answer
                && RecordCodec.TryReadTicks(answer.Content) is { } time)
            {
                times.Add(time);
                if (times.Count == answersMin)
                {
                    enough.SetResult();
                }
            }
        }
    }

    private async Task<bool> WaitForComparisonAsync()
    {
        var deadline = node.Actor.Now + node.Options.TransferTimeout;
        while (_last is null && await CompareAsync() is null && node.Actor.Now < deadline)
        {
            await node.Actor.DelayAsync(node.Options.RetryAfter);
        }
        return _last is not null;
    }

    /// <param name="Late">The latest clock of the earliest majority. It is behind only if all of these are.</param>
    /// <param name="At">When it was read.</param>
    private sealed record Comparison(DateTimeOffset Late, Instant At);
}
