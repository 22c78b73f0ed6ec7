using System.Text;
using Microsoft.Extensions.Logging;
using Synod.Api.Etcd.Hosting;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Paxos;

namespace Synod.Api.Etcd.Direct;

/// <summary>A method that can be served without Kestrel. Every user must be allowed to call it.</summary>
/// <param name="Method">The same method for Kestrel. It counts the calls of both ways.</param>
/// <param name="Begin">Parses a request.</param>
internal sealed record DirectMethod(GrpcMethod Method, ParseRequest<IStoreCall> Begin)
{
    public byte[] Path { get; } = Encoding.ASCII.GetBytes(Method.Path);
}

/// <summary>A call that was admitted and counts as open.</summary>
internal readonly record struct AdmittedCall(DirectMethod Method, Caller Caller, TimeSpan? Timeout, long? BodyLength);

/// <summary>The parts of the API that the direct calls of all connections share.</summary>
internal sealed record DirectService(
    DirectMethod[] Methods, INode Node, CallAdmission Admission, RequestLimits Limits, EtcdApiOptions Options,
    TimeProvider Time, ILogger Logger)
{
    /// <summary>It has room for the streams of all open calls, and as much again as large answers have.</summary>
    public StreamMemory Streams { get; } = new(
        (long)Options.OpenCallsMax * StreamMemory.KestrelStreamBytes,
        Options.Claim("streams", Options.AnswersBytesMax, 2));

    /// <summary>
    /// Admits a request if its headers are usual and give no reason to refuse it. All other requests go to Kestrel, so
    /// the rules for refusals exist only there.
    /// </summary>
    /// <param name="head">The headers.</param>
    /// <param name="ofCertificate">The caller of requests without a token.</param>
    public AdmittedCall? TryAdmit(RequestHead head, Caller ofCertificate)
    {
        if (Find(head.Path) is not { } method || !head.IsPlainGrpc || !TryReadTimeout(head, out var timeout)
            || (head.MayRequireLeader && Node.Status.Leader == NodeId.None))
        {
            return null;
        }
        var token = head.Token.IsEmpty ? null : Encoding.Latin1.GetString(head.Token);
        if (Admission.TryAdmitUser(token, ofCertificate) is not { } caller || !Limits.Calls.TryEnterDirect())
        {
            return null;
        }
        method.Method.CountStart();
        return new AdmittedCall(method, caller, timeout, head.Rules.BodyLength);
    }

    private static bool TryReadTimeout(RequestHead head, out TimeSpan? timeout)
    {
        timeout = null;
        if (!head.HasTimeout)
        {
            return true;
        }
        Span<char> text = stackalloc char[GrpcTimeout.LengthMax];
        if (!Encoding.Latin1.TryGetChars(head.Timeout, text, out var length)
            || !GrpcTimeout.TryParse(text[..length], out var parsed))
        {
            return false;
        }
        timeout = parsed;
        return true;
    }

    private DirectMethod? Find(ReadOnlySpan<byte> path)
    {
        foreach (var method in Methods)
        {
            if (path.SequenceEqual(method.Path))
            {
                return method;
            }
        }
        return null;
    }
}
