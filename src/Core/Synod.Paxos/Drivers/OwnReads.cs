using Synod.Paxos.Multi;

namespace Synod.Paxos.Drivers;

/// <summary>
/// The linearizable reads of this member. One question to the leader is open at a time. It serves only the reads that
/// arrived before it was asked, because the answer says nothing about a later time.
/// </summary>
internal sealed class OwnReads(Replica replica, ReplicaOutput output, ulong life)
{
    private const int QuestionBitsPerLife = 40;

    private readonly record struct Read(Request Request, Func<Value> Query);

    private readonly Queue<Read> _waiting = new();
    private readonly Queue<Read> _asked = new();
    private readonly Queue<(Read Read, Slot Index)> _answered = new();

    /// <summary>Each life has its own numbers. Otherwise a late answer to an earlier one could serve a read.</summary>
    private ulong _question = life << QuestionBitsPerLife;

    public bool CanAsk => _asked.Count == 0 && _waiting.Count > 0;

    public void Add(Request request, Func<Value> query) => _waiting.Enqueue(new Read(request, query));

    public void Ask(Instant now)
    {
        while (_asked.TryPeek(out var oldest) && oldest.Request.HasEnded)
        {
            _asked.Dequeue();
        }
        if (CanAsk)
        {
            while (_waiting.TryDequeue(out var read))
            {
                _asked.Enqueue(read);
            }
            _question++;
            replica.RequestRead(now, _question, output);
        }
    }

    public void Answer(Slot applied)
    {
        foreach (var ready in output.Reads.Where(ready => ready.Request == _question))
        {
            while (_asked.TryDequeue(out var read))
            {
                _answered.Enqueue((read, ready.Index));
            }
        }
        while (_answered.TryPeek(out var next) && (next.Index <= applied || next.Read.Request.HasEnded))
        {
            var (request, query) = _answered.Dequeue().Read;
            if (request.HasEnded)
            {
                continue;
            }
            var result = request.Compute("query", query);
            if (result is not null)
            {
                request.Succeed(result.Value);
            }
        }
    }
}
