using Synod.Contracts.Typed;
using Synod.Paxos;
using Synod.Simulation.Judges;
using Synod.TypedState.Commands;

namespace Synod.Simulator.RequestIds;

/// <summary>Judges the answers for one request id. It knows nothing of ticks, only the true time.</summary>
internal sealed class Payment(string id, Verdicts verdicts)
{
    /// <summary>When the attempts were sent that have run the command, or may have.</summary>
    private readonly List<Instant> _runs = [];

    /// <summary>The first outcome that a client has seen, and when.</summary>
    private (bool IsRefused, Instant At)? _first;

    public string Id => id;

    /// <summary>Whether an attempt had the rules of 0.5.0, which compares the spelling and forgets refusals.</summary>
    public bool WasSentBeforeGate { get; set; }

    public void MayRun(Instant sent) => _runs.Add(sent);

    public void HasNotRun(Instant sent) => _runs.Remove(sent);

    /// <summary>A restore loses the outcomes since its backup began, together with their charges.</summary>
    public void AcceptLossSince(Instant backup)
    {
        if (_first?.At >= backup)
        {
            _first = null;
        }
    }

    /// <summary>Takes the result of a committed attempt.</summary>
    public void Take(Attempt attempt, Instant sent, Instant now)
    {
        if (_runs.Count > 0 && now - _runs.Min() >= RequestIdWorld.Retention)
        {
            return; // The id may be forgotten.
        }
        var isRefused = attempt.Error is ArithmeticException or RequestRefusedException;
        if (attempt.Error is StateFullException)
        {
            if (_first?.At < sent)
            {
                verdicts.Add("only new ids", $"{id} is known, but is refused for lack of room");
            }
        }
        else if (!isRefused && attempt.Error is not (null or RequestAlreadyDoneException))
        {
            verdicts.Add("same command", $"{id} fails: {attempt.Error.Message}");
        }
        else if (attempt.Answer is > 1)
        {
            verdicts.Add("once", $"{id} is charged again after {now - _runs.Min()}");
        }
        else if (_first is { } first && first.IsRefused != isRefused)
        {
            verdicts.Add("same outcome", $"{id} is both refused and charged");
        }
        else if (!isRefused || !WasSentBeforeGate)
        {
            _first ??= (isRefused, now);
        }
    }
}
