using Synod.Engine.Requests;
using Synod.Hosting.Audit;

namespace Synod.Api.Etcd.Hosting;

/// <summary>
/// Buffers that are reused by later calls of the same HTTP/2 stream. Kestrel pools streams, so a busy connection
/// allocates no new buffers.
/// </summary>
/// <param name="answers">Limits the memory of answers.</param>
/// <param name="requests">Limits the memory of requests that have not arrived completely.</param>
/// <param name="abort">Aborts the current call.</param>
internal sealed class ApiContext(AnswerBudget answers, AnswerBudget requests, Action abort)
{
    /// <summary>A larger buffer is not kept for the next call.</summary>
    private const int KeptAnswerBytesMax = 4 * 1024;

    /// <summary>The caller of the current call.</summary>
    public Caller Caller { get; set; } = Caller.Anonymous;

    /// <summary>Records the actions of that caller.</summary>
    public AuditClient Client { get; set; }

    /// <summary>What the current call concerns, if it is denied.</summary>
    public AuditObject Subject { get; set; }

    /// <summary>Whether the caller lacks the right. Its request is read only for the <see cref="Subject"/>.</summary>
    public bool IsDenied { get; set; }

    /// <summary>Cancelled when the time of the current call is over.</summary>
    public CancellationToken Deadline { get; set; }

    /// <summary>Limits the memory of answers.</summary>
    public AnswerBudget Answers => answers;

    /// <summary>Counts the bytes of a request while it arrives.</summary>
    public IncomingBytes Incoming { get; } = new(requests, abort);

    /// <summary>The buffer for the answer.</summary>
    public PooledBuffer Answer { get; private set; } = new(answers);

    /// <summary>Prepares the buffer for the next call.</summary>
    /// <param name="lost">Whether the node may still write to the buffer. The next call then gets a new buffer.</param>
    public void ResetAnswer(bool lost)
    {
        if (lost)
        {
            Answer = new PooledBuffer(answers);
        }
        else if (Answer.IsCounted || Answer.Length > KeptAnswerBytesMax)
        {
            Answer.Return();
        }
        else
        {
            Answer.Clear();
        }
    }
}
