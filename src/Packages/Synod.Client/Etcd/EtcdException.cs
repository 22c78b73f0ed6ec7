using Grpc.Core;

namespace Synod.Client.Etcd;

/// <summary>Whether a failed request took effect.</summary>
internal enum RequestOutcome
{
    /// <summary>The request had no effect and will have none.</summary>
    NotDone,

    /// <summary>The request may have taken effect, or may still do so.</summary>
    Unknown,
}

/// <summary>A request failed. The message is one line for users.</summary>
internal sealed class EtcdException : Exception
{
    /// <summary>Describes a failed request.</summary>
    public EtcdException(StatusCode status, RequestOutcome outcome, string message)
        : base(message)
    {
        Status = status;
        Outcome = outcome;
    }

    /// <summary>The gRPC status code.</summary>
    public StatusCode Status { get; }

    /// <summary>Whether a change may have been made.</summary>
    public RequestOutcome Outcome { get; }

    /// <summary>Whether the server is the cause, so that another server or a later attempt may succeed.</summary>
    public bool IsServerFailure => Status is StatusCode.Unavailable or StatusCode.DeadlineExceeded
        || (Status == StatusCode.ResourceExhausted
            && (Message.Contains("too many requests", StringComparison.Ordinal)
                || Message.Contains("too many open calls", StringComparison.Ordinal)));
}
