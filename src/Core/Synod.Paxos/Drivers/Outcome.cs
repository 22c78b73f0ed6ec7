namespace Synod.Paxos.Drivers;

/// <summary>How a request has ended.</summary>
public enum OutcomeKind
{
    /// <summary>It may have taken effect, or may still do so, at most once. A new request could repeat that.</summary>
    Unknown,

    /// <summary>It has no effect, and never will. It is safe to make the request again.</summary>
    NotDone,

    /// <summary>It has taken effect exactly once, between the call and this outcome.</summary>
    Done,
}

/// <summary>The end of a request to a <see cref="Driver"/>.</summary>
public sealed class Outcome
{
    private readonly Value _result;

    internal Outcome(OutcomeKind kind, Value result, string? reason)
    {
        Kind = kind;
        _result = result;
        Reason = reason;
    }

    /// <summary>Whether the request has taken effect.</summary>
    public OutcomeKind Kind { get; }

    /// <summary>Why the request has no result; null if it is done.</summary>
    public string? Reason { get; }

    /// <summary>The result of a request that is done.</summary>
    /// <exception cref="InvalidOperationException">The request is not known to be done.</exception>
    public Value Result => Kind == OutcomeKind.Done
        ? _result
        : throw new InvalidOperationException($"The request has no result, so check Kind first. {this}");

    /// <summary>The kind, and the result as text or the reason.</summary>
    public override string ToString() => $"{Kind}: {Reason ?? _result.ToString()}";
}
