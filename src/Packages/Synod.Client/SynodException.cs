namespace Synod.Client;

/// <summary>A request failed. The message is one line.</summary>
public sealed class SynodException : Exception
{
    /// <summary>Describes a failed request.</summary>
    /// <param name="message">The reason.</param>
    /// <param name="inner">What failed.</param>
    public SynodException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }

    /// <summary>Whether a change may have been made all the same.</summary>
    public bool IsOutcomeUnknown { get; init; }
}
