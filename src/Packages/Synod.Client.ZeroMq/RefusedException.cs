namespace Synod.Client.ZeroMq;

/// <summary>A command has failed. It has changed nothing, unless it has <see cref="IsOutcomeUnknown"/>.</summary>
public sealed class RefusedException : Exception
{
    /// <summary>The <see cref="Reason"/> if no server has answered in time.</summary>
    internal const string Timeout = "timeout";

    internal RefusedException(bool isUnknown, string reason, string text)
        : base(text)
    {
        IsOutcomeUnknown = isUnknown;
        Reason = reason;
    }

    /// <summary>Whether the change may have been made, or may still be made.</summary>
    public bool IsOutcomeUnknown { get; }

    /// <summary>The reason as one word, such as <c>denied</c> or <c>timeout</c>. Programs can compare it.</summary>
    public string Reason { get; }
}
