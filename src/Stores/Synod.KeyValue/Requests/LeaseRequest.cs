using Synod.Engine.Requests;
using Synod.KeyValue.Leases;

namespace Synod.KeyValue.Requests;

/// <summary>
/// Renews leases, or queries their remaining time. The leader answers from memory after a quorum has confirmed that it
/// leads, so nothing is written to disk.
/// </summary>
/// <param name="ids">The ids of the leases, at most <see cref="IdsMax"/>.</param>
/// <param name="renews">Whether to renew them.</param>
internal abstract class LeaseRequest(IReadOnlyList<long> ids, bool renews)
    : LeaderQuery(LeaseMessages.WriteQuestion(ids, renews))
{
    /// <summary>The most leases in one request.</summary>
    public const int IdsMax = 1024;

    private const int RetryMillisecondsMax = 20;

    /// <summary>The ids of the leases.</summary>
    public IReadOnlyList<long> Ids { get; } = ids;

    /// <summary>Whether the leases are renewed.</summary>
    public bool Renews { get; } = renews;

    /// <summary>
    /// The delay before a pending renewal is repeated. It begins short, because after a change of leader each lease
    /// waits for one write, and a client may renew many leases one after another.
    /// </summary>
    /// <param name="retries">How often it was repeated already.</param>
    public static TimeSpan RetryDelay(int retries) =>
        TimeSpan.FromMilliseconds(Math.Min(Math.Pow(2, retries), RetryMillisecondsMax));

    /// <inheritdoc/>
    public sealed override bool TryAnswer(ReadOnlyMemory<byte> answer, TimeSpan age)
    {
        if (!LeaseMessages.TryReadAnswers(answer, out var revision, out var leases) || leases.Length != Ids.Count)
        {
            return false;
        }
        Answered(revision, leases, age);
        return true;
    }

    /// <summary>Receives the answer of the leader.</summary>
    /// <param name="revision">The revision of the leader's store.</param>
    /// <param name="leases">The answers in the order of the leases. Retry soon for a lease that is pending.</param>
    /// <param name="age">The age of the answers. Pass it to <see cref="LeaseAnswer.SecondsLeft"/>.</param>
    public abstract void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age);
}
