namespace Synod.Paxos.Drivers;

/// <summary>A call of the application. It ends exactly once.</summary>
internal sealed class Request(Action<Outcome> ended)
{
    public Instant Deadline { get; set; }

    /// <summary>Whether a change has left this member. From then on, a failure cannot rule out its effect.</summary>
    public bool MayTakeEffect { get; set; }

    public bool HasEnded { get; private set; }

    public void Succeed(Value result) => End(new Outcome(OutcomeKind.Done, result, reason: null));

    public void Fail(string reason) =>
        End(new Outcome(MayTakeEffect ? OutcomeKind.Unknown : OutcomeKind.NotDone, default, reason));

    /// <summary>Runs a function that has no effects. So its exception fails only this request.</summary>
    /// <returns>Null if the request has failed.</returns>
    public Value? Compute(string name, Func<Value> function)
    {
        try
        {
            return function();
        }
        catch (Exception e)
        {
            Fail($"The {name} has thrown {e.GetType().Name}: {e.Message}");
            return null;
        }
    }

    private void End(Outcome outcome)
    {
        if (!HasEnded)
        {
            HasEnded = true;
            ended(outcome);
        }
    }
}
