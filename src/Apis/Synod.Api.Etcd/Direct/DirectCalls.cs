using System.Net;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Streaming;
using Synod.Engine.Requests;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>The direct calls of one connection. One thread at a time may use it; calls can end on any thread.</summary>
internal sealed class DirectCalls(
    DirectService service, Caller ofCertificate, ClientOutput output, IConnectionOwner owner)
{
    /// <summary>The most direct calls of a connection, unread responses included. Kestrel serves further ones.</summary>
    public const int OpenMax = 1024;

    private readonly Dictionary<int, DirectCall> _open = [];

    /// <summary>The calls that have ended since <see cref="RespondToEnded"/>, the latest first.</summary>
    private DirectCall? _ended;

    /// <summary>Whether a call still runs, or its response is incomplete.</summary>
    public bool HasOpen => _open.Count > 0;

    /// <summary>The memory of the responses that wait for the client. Large answers have their own budget.</summary>
    public long UnsentBytes { get; private set; }

    /// <summary>The bytes of all incomplete requests. Each is parsed when its last byte arrives.</summary>
    public long UnparsedBytes { get; set; }

    public IPAddress? Address => owner.Address;

    /// <summary>Returns the call of a stream, or null.</summary>
    public DirectCall? Find(int stream) => _open.GetValueOrDefault(stream);

    /// <summary>Opens a call if the request can be served without Kestrel.</summary>
    public bool TryOpen(int stream, RequestHead head)
    {
        if (_open.Count >= OpenMax || service.TryAdmit(head, ofCertificate) is not { } admitted)
        {
            return false;
        }
        (_open[stream] = new DirectCall(service, admitted, stream, this)).StartDeadline();
        return true;
    }

    /// <summary>Whether this many streams are open. A call that the client has reset no longer has a stream.</summary>
    public bool HasAtLeast(long streams) =>
        _open.Count >= streams && _open.Values.Count(static call => !call.IsCancelled) >= streams;

    /// <summary>Whether a stream has a window above the limit of HTTP/2 if the initial window has this size.</summary>
    public bool HasWindowOverflow(long initialBytes) =>
        _open.Values.Any(call => !call.IsCancelled && initialBytes + call.Granted > int.MaxValue);

    /// <inheritdoc cref="IConnectionOwner.Run"/>
    public void Run(Action action) => owner.Run(action);

    /// <summary>Cancels a call and tells the client.</summary>
    public void Reset(DirectCall call, uint code)
    {
        if (!call.IsCancelled && _open.ContainsKey(call.Stream))
        {
            call.Cancel();
            output.Bytes.Reset(call.Stream, code);
        }
    }

    /// <summary>Cancels all calls, because the connection has ended.</summary>
    public void CancelAll()
    {
        foreach (var call in _open.Values)
        {
            call.Cancel();
        }
    }

    /// <summary>Notes the end of a call. Any thread may call it, once for each call.</summary>
    public void AddEnded(DirectCall call)
    {
        DirectCall? before;
        do
        {
            call.Next = before = Volatile.Read(ref _ended);
        }
        while (Interlocked.CompareExchange(ref _ended, call, before) != before);
        if (before is null)
        {
            owner.CallsEnded(call.IsWrite);
        }
    }

    /// <summary>Queues the responses of all calls that have ended, in the order in which they ended.</summary>
    public void RespondToEnded()
    {
        DirectCall? first = null;
        for (var call = Interlocked.Exchange(ref _ended, null); call is not null;)
        {
            (call.Next, first, call) = (first, call, call.Next);
        }
        while (first is { } call)
        {
            (first, call.Next) = (call.Next, null);
            var response = new DirectResponse(call, call.Respond(out var answer), answer, this);
            UnsentBytes += response.MemoryBytes;
            if (answer is { Streamed: not null })
            {
                _ = StreamAsync(call, response, answer);
            }
            else if (answer is { IsCounted: true })
            {
                LimitReadingTime(call, response);
            }
            output.Enqueue(response);
        }
    }

    /// <summary>Frees a call whose response is sent or discarded.</summary>
    public void Release(DirectCall call, int memoryBytes)
    {
        _open.Remove(call.Stream);
        UnsentBytes -= memoryBytes;
    }

    /// <summary>It owns the answer, because the apply actor can still read it after a reset.</summary>
    private async Task StreamAsync(DirectCall call, DirectResponse response, PooledBuffer answer)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // The caller has the lock.
        try
        {
            await new AnswerStream(service.Node, Write, Abort).SendAsync(answer).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // An exception ends only this call. It is logged if it is a bug.
        catch (Exception e)
#pragma warning restore CA1031
        {
            call.Method.StatusAfter(e, service.Logger);
            Abort();
        }
        answer.Return();

        void Abort() => owner.Run(() => Reset(call, Http2Error.Internal));

        Task<bool> Write(ReadOnlyMemory<byte> piece)
        {
            Task<bool> sent = null!;
            owner.Run(() => sent = response.Add(piece));
            return sent;
        }
    }

    /// <summary>A client that never reads a large answer would keep memory that other clients need.</summary>
    private void LimitReadingTime(DirectCall call, DirectResponse response) =>
        _ = service.Limits.Answers.WaitForClientAsync(
            response.Done, () => owner.Run(() => Reset(call, Http2Error.Cancel)));
}
