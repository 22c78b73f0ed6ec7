using Synod.Paxos;
using Synod.Registers.Core;
using Synod.Registers.Requests;

namespace Synod.Registers.Transactions;

/// <summary>The transactions and recoveries that can take their next step, outside of any round.</summary>
internal sealed class Continuations
{
    private static readonly TimeSpan ResultsCheckEvery = TimeSpan.FromMilliseconds(5);

    private readonly Queue<(StepOwner Owner, RegisterRequest? Request)> _ended = new();

    /// <summary>The transactions that wait for a computation on another thread.</summary>
    private readonly List<StepOwner> _computing = [];

    /// <summary>
    /// The transactions that wait for the processor, the oldest first. <see cref="Run"/> leaves some only if its slice
    /// is over.
    /// </summary>
    private readonly Queue<StepOwner> _postponed = new();

    public bool AreDue => _ended.Count > 0 || _postponed.Count > 0;

    /// <summary>When <see cref="WakeComputing"/> is due; never if nothing waits for a computation.</summary>
    public Instant CheckAt { get; private set; } = Instant.Never;

    /// <param name="owner">What continues.</param>
    /// <param name="request">Its step that has ended, or null.</param>
    public void Add(StepOwner owner, RegisterRequest? request) => _ended.Enqueue((owner, request));

    public void AddComputing(Instant now, StepOwner owner)
    {
        _computing.Add(owner);
        CheckAt = Instant.Min(CheckAt, now + ResultsCheckEvery);
    }

    public void Postpone(StepOwner owner) => _postponed.Enqueue(owner);

    public void WakeComputing()
    {
        _computing.ForEach(owner => _ended.Enqueue((owner, null)));
        _computing.Clear();
        CheckAt = Instant.Never;
    }

    /// <param name="slice">It limits only computations, because other steps are short. Null means no limit.</param>
    public void Run(TurnSlice? slice)
    {
        while (_postponed.Count > 0 && slice?.IsOver() != true)
        {
            _postponed.Dequeue().Continue();
        }
        while (_ended.TryDequeue(out var ended))
        {
            if (ended.Request is not null)
            {
                ended.Owner.Window.Remove(ended.Request);
                ended.Owner.Take(ended.Request);
            }
            ended.Owner.Continue();
        }
        Check.That(_postponed.Count == 0 || slice?.IsOver() == true);
    }
}
