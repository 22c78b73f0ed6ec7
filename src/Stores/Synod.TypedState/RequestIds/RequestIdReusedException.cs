namespace Synod.Contracts.Typed;

/// <summary>Another command was carried out with this request id. This command has changed nothing.</summary>
public sealed class RequestIdReusedException : InvalidOperationException
{
    internal RequestIdReusedException(string requestId, string explanation)
        : base($"Another command has the request id {requestId}. A new command needs a new id.{explanation}") =>
        RequestId = requestId;

    /// <summary>The request id.</summary>
    public string RequestId { get; }
}
