using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Node.Proofs;

/// <summary>A step in the proof of a store.</summary>
internal sealed record StoreProbe(ProofStep Step, Probe Probe)
{
    public StoreProbe(ProofStep step, Func<Task<bool>> attempt)
        : this(step, new Probe(attempt))
    {
    }
}

/// <summary>Tries one step of a proof when it is wanted. All questions share its attempts and its result.</summary>
/// <param name="attempt">Begins the step. The result says whether it has succeeded.</param>
internal sealed class Probe(Func<Task<bool>> attempt)
{
    /// <summary>A success answers further questions for this time, which limits the rate of probes.</summary>
    public static readonly TimeSpan SharedFor = TimeSpan.FromSeconds(1);

    /// <summary>An attempt can fail at once, for example during an election.</summary>
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(250);

    /// <summary>A step that has just failed delays an answer only for this time. Its attempt goes on.</summary>
    private static readonly TimeSpan PatienceAfterFailure = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan FailureCountsFor = 2 * Proof.StepTimeMax;

    private Task<bool>? _attempt;
    private Instant? _attemptedAt;
    private Instant _openedAt;
    private bool? _hasSucceeded;

    /// <summary>
    /// For attempts that can get lost: how long one can be on its way now. The next attempt waits for the last one
    /// until then, because probes would otherwise pile up and fill a narrow line.
    /// </summary>
    public Func<TimeSpan>? LostAfter { get; init; }

    /// <summary>A step that must succeed first.</summary>
    public Probe? Follows { get; init; }

    /// <summary>Whether it needs turns.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The last result.</summary>
    public bool IsProved => _hasSucceeded == true;

    /// <summary>How long the last successful attempt has taken.</summary>
    public TimeSpan Duration { get; private set; }

    public bool DelaysAnswer(Instant now) =>
        IsOpen && (_hasSucceeded != false || now - _openedAt < PatienceAfterFailure);

    public void Want(Instant now)
    {
        if (!IsOpen && !(IsProved && now - _attemptedAt < SharedFor))
        {
            if (!IsProved && now - _openedAt >= FailureCountsFor)
            {
                _hasSucceeded = null;
            }
            IsOpen = true;
            _openedAt = now;
        }
    }

    public void Turn(Instant now)
    {
        if (!IsOpen)
        {
            return;
        }
        if (_attempt is { IsCompleted: true } ended)
        {
            _attempt = null;
            // An attempt from an earlier question has taken too long, so it proves nothing.
            if (ended.GetAwaiter().GetResult() && _attemptedAt >= _openedAt)
            {
                Duration = now - _attemptedAt.Value;
                Close(hasSucceeded: true);
                return;
            }
        }
        if (_attemptedAt < _openedAt && now - _attemptedAt >= LostAfter?.Invoke())
        {
            _attempt = null;
        }
        if (now - _openedAt >= Proof.StepTimeMax || Follows is { IsOpen: false, IsProved: false })
        {
            Close(hasSucceeded: false);
        }
        else if (_attempt is null && Follows?.IsOpen != true
            && (_attemptedAt is not { } last || now - last >= RetryAfter))
        {
            _attemptedAt = now;
            _attempt = attempt();
        }
    }

    private void Close(bool hasSucceeded)
    {
        IsOpen = false;
        _hasSucceeded = hasSucceeded;
    }
}
