using System.Diagnostics;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// A unary call that is served without Kestrel, from its first byte of data to its result. It behaves like
/// <see cref="UnaryMethod"/>.
/// </summary>
/// <param name="service">The API.</param>
/// <param name="admitted">The method and the caller.</param>
/// <param name="stream">The stream for the response.</param>
/// <param name="owner">The calls of the connection.</param>
internal sealed class DirectCall(DirectService service, AdmittedCall admitted, int stream, DirectCalls owner)
    : ICallReceiver
{
    private readonly long _started = Stopwatch.GetTimestamp();
    private readonly PooledBuffer _answer = new(service.Limits.Answers);
    private PooledBuffer? _request;
    private IncomingBytes? _incoming;
    private IStoreCall? _call;
    private ITimer? _deadline;
    private GrpcStatus _status;

    public int Stream => stream;

    public GrpcMethod Method => admitted.Method.Method;

    public bool IsWrite => _call is WriteCall;

    /// <summary>Whether the call still needs bytes of its request.</summary>
    public bool IsReceiving { get; private set; } = true;

    /// <summary>Whether the client has ended its side of the stream.</summary>
    public bool HasClientEnded { get; private set; }

    /// <summary>Whether the stream is reset, so that nothing more is sent.</summary>
    public bool IsCancelled { get; private set; }

    /// <summary>
    /// The window of the stream minus the initial window: what the client has added, less what was sent.
    /// </summary>
    public long Granted { get; set; }

    /// <summary>The next call in the owner's list of ended calls.</summary>
    public DirectCall? Next { get; set; }

    /// <summary>
    /// Starts the time limit of the call, if it has one. It includes the time until the request arrives.
    /// </summary>
    public void StartDeadline()
    {
        if (admitted.Timeout is { } timeout)
        {
            _deadline = service.Time.CreateTimer(
                static call => ((DirectCall)call!).Expire(), this, timeout, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Takes bytes of the request. The call goes to the node when its message is complete.</summary>
    public void Receive(ReadOnlySpan<byte> data, bool isLast)
    {
        HasClientEnded |= isLast;
        if (!IsReceiving)
        {
            return;
        }
        if (_request is not null)
        {
            Keep(data);
            data = _request.Written;
        }
        if (admitted.BodyLength is { } declared && (isLast ? data.Length != declared : data.Length > declared))
        {
            owner.Reset(this, Http2Error.Protocol); // RFC 9113, §8.1.1
            return;
        }
        var bytesMax = service.Options.MessageBytesMax;
        var verdict = GrpcFrame.Judge(data, data.Length, bytesMax, out var length);
        if (verdict == FrameVerdict.Message)
        {
            Begin(data.Slice(GrpcFrame.PrefixBytes, (int)length));
        }
        else if (verdict != FrameVerdict.Incomplete || isLast)
        {
            Refuse(GrpcFrame.Refusal(verdict, length, bytesMax));
        }
        else if (!(_incoming ??= new(service.Limits.Requests, Evict)).TryHold(data.Length))
        {
            Refuse(EtcdErrors.TooManyRequests);
        }
        else if (_request is null)
        {
            Keep(data);
        }
    }

    /// <summary>Discards the response. A call that the node already has still ends there.</summary>
    public void Cancel()
    {
        IsCancelled = true;
        if (IsReceiving)
        {
            Refuse(GrpcStatus.Cancelled);
        }
    }

    /// <inheritdoc/>
    public void Ended(GrpcStatus status)
    {
        _status = status;
        owner.AddEnded(this);
    }

    /// <summary>Counts the end of the call and returns its result.</summary>
    /// <param name="answer">The frame of the answer, which now belongs to the caller; null after an error.</param>
    public GrpcStatus Respond(out PooledBuffer? answer)
    {
        _deadline?.Dispose();
        var method = admitted.Method.Method;
        answer = _status.IsOk ? _answer : null;
        if (answer is not null)
        {
            method.CountSent(admitted.Caller, answer.TotalLength - GrpcFrame.PrefixBytes);
        }
        else if (_call is not { IsAbandoned: true })
        {
            _answer.Return();
        }
        _ = CallAudit.IsDenied(_status)
            && service.Admission.AuditOf(admitted.Caller, owner.Address).Denied(method.Name, _call?.Subject ?? default);
        service.Limits.Calls.LeaveDirect();
        method.CountEnd(_status, Stopwatch.GetElapsedTime(_started));
        return _status;
    }

    private void Keep(ReadOnlySpan<byte> data)
    {
        (_request ??= new PooledBuffer()).Append(data);
        owner.UnparsedBytes += data.Length;
    }

    private void Begin(ReadOnlySpan<byte> message)
    {
        admitted.Method.Method.CountReceived(admitted.Caller, message.Length);
        GrpcStatus refusal;
        try
        {
            _call = admitted.Method.Begin(message, _answer, out refusal);
        }
#pragma warning disable CA1031 // An exception ends only this call. It is logged if it is a bug.
        catch (Exception e)
#pragma warning restore CA1031
        {
            refusal = admitted.Method.Method.StatusAfter(e, service.Logger);
        }
        if (_call is null)
        {
            Refuse(refusal);
            return;
        }
        StopReceiving();
        _call.Caller = admitted.Caller;
        (_call as WriteCall)?.AuditAs(service.Admission.AuditOf(admitted.Caller, owner.Address));
        _call.Submit(service.Node, this);
    }

    private void Expire() => owner.Run(() =>
    {
        if (IsReceiving)
        {
            Refuse(GrpcTimeout.Exceeded);
        }
        _call?.Abandon(GrpcTimeout.Exceeded);
    });

    /// <summary>It uses another thread, because the connection's lock must not follow the stall timer's.</summary>
    private void Evict() => ThreadPool.QueueUserWorkItem(_ => owner.Run(() =>
    {
        if (IsReceiving)
        {
            Refuse(EtcdErrors.TooManyRequests);
        }
    }));

    private void Refuse(GrpcStatus status)
    {
        StopReceiving();
        Ended(status);
    }

    private void StopReceiving()
    {
        IsReceiving = false;
        _incoming?.Release();
        owner.UnparsedBytes -= _request?.Length ?? 0;
        _request?.Return();
    }
}
