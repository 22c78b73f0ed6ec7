namespace Synod.Client;

/// <summary>
/// A request failed. It has changed nothing, unless it has <see cref="IsOutcomeUnknown"/>. The message is one line.
/// </summary>
public class SynodException : Exception
{
    /// <summary>Describes a failed request.</summary>
    /// <param name="message">The reason.</param>
    /// <param name="inner">What failed.</param>
    public SynodException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }

    /// <summary>
    /// Whether the change may have been made, or may still be made. Repeat it only if that is harmless.
    /// </summary>
    public bool IsOutcomeUnknown { get; init; }
}
