namespace Synod.Client.ZeroMq;

/// <summary>The cluster has not carried out a command, or does not know whether it did.</summary>
public sealed class RefusedException : Exception
{
    internal RefusedException(bool isUnknown, string reason, string text)
        : base(text) => (IsUnknown, Reason) = (isUnknown, reason);

    /// <summary>Whether the command may have been carried out. Otherwise it has changed nothing.</summary>
    public bool IsUnknown { get; }

    /// <summary>The reason as one word, for example <c>conflict</c>. Programs can compare it.</summary>
    public string Reason { get; }
}
