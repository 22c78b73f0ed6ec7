using Synod.Api.Etcd.Hosting;

namespace Synod.Api.Etcd.Coordination;

/// <summary>A step of a call failed. The call ends with this status.</summary>
internal sealed class CallRefusedException : Exception
{
    internal CallRefusedException(GrpcStatus status)
        : base(status.Message) => Status = status;

    internal GrpcStatus Status { get; }

    internal static void ThrowUnlessOk(GrpcStatus status)
    {
        if (!status.IsOk)
        {
            throw new CallRefusedException(status);
        }
    }
}
