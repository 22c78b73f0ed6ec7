namespace Synod.Contracts.Typed;

/// <summary>
/// The command with this request id was carried out, but its answer is no longer kept. It has not run again.
/// </summary>
public sealed class RequestAlreadyDoneException : InvalidOperationException
{
    internal RequestAlreadyDoneException(string requestId)
        : base($"The command with the request id {requestId} is already done. Its answer is no longer kept, so read "
            + "the result from the state.") => RequestId = requestId;

    /// <summary>The request id.</summary>
    public string RequestId { get; }
}
