namespace Synod.Paxos.Commit;

/// <summary>A value that an instance can choose.</summary>
public enum Vote : byte
{
    /// <summary>The participant can commit, also after a crash.</summary>
    Prepared = 1,

    /// <summary>The participant does not commit.</summary>
    Aborted = 2,
}

/// <summary>The outcome of a transaction.</summary>
public enum Outcome : byte
{
    /// <summary>Enough participants were prepared.</summary>
    Committed = 1,

    /// <summary>Too many participants were not prepared.</summary>
    Aborted = 2,
}

/// <summary>Converts votes to values of consensus and back.</summary>
public static class Votes
{
    private static readonly Value Prepared = new(new[] { (byte)Vote.Prepared });
    private static readonly Value Aborted = new(new[] { (byte)Vote.Aborted });

    /// <summary>The value of a vote.</summary>
    public static Value ValueOf(Vote vote) => vote == Vote.Prepared ? Prepared : Aborted;

    /// <summary>The vote of a value.</summary>
    /// <exception cref="InvariantViolatedException">The value is not a vote.</exception>
    public static Vote Of(Value value)
    {
        Check.That(value == Prepared || value == Aborted);
        return value == Prepared ? Vote.Prepared : Vote.Aborted;
    }
}
