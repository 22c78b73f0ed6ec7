namespace Synod.Contracts.Typed;

/// <summary>
/// The command with this request id has thrown an exception before, which cannot be thrown again. It has changed
/// nothing, and has not run again.
/// </summary>
public sealed class RequestRefusedException : InvalidOperationException
{
    internal RequestRefusedException(string requestId, string reason)
        : base($"The command with the request id {requestId} was refused, so a new attempt needs a new id. {reason}") =>
        RequestId = requestId;

    /// <summary>The request id.</summary>
    public string RequestId { get; }
}
