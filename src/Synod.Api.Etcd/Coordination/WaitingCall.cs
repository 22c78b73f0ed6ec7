using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.Hosting.Audit;
using Synod.KeyValue;

namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// A call with several steps that may wait for other clients. Abandoning it cancels its work, which then only cleans
/// up.
/// </summary>
internal sealed class WaitingCall(
    Func<WaitingCall, CancellationToken, Task<IMessage>> work, PooledBuffer answer, CancellationToken closing)
    : IUnaryCall
{
    private const int Open = 0;
    private const int Done = 1;
    private const int Abandoned = 2;

    private readonly TaskCompletionSource<GrpcStatus> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Created by <see cref="Submit"/>, because a call that is denied before never runs.</summary>
    private CancellationTokenSource? _cancel;
    private int _end;

    /// <inheritdoc/>
    public Caller Caller { get; set; } = Caller.Anonymous;

    public AuditClient Client { get; set; }

    /// <summary>The name of the method.</summary>
    public string Action { get; init; } = "";

    /// <summary>Finds the <see cref="Subject"/>. It can refuse an invalid request.</summary>
    public Func<AuditObject>? Describe { get; init; }

    /// <inheritdoc/>
    public AuditObject Subject
    {
        get
        {
            try
            {
                return Describe?.Invoke() ?? default;
            }
            catch (CallRefusedException)
            {
                return default; // The denial of an invalid request is recorded without an object.
            }
        }
    }

    /// <inheritdoc/>
    public ValueTask<GrpcStatus> Ended => new(_ended.Task);

    /// <inheritdoc/>
    public bool IsAbandoned => _end == Abandoned;

    /// <inheritdoc/>
    public bool MayWaitLong { get; init; } = true;

    /// <inheritdoc/>
    public void Submit(INode node) => _ = RunAsync();

    /// <inheritdoc/>
    public bool TryAbandon(GrpcStatus status)
    {
        if (Interlocked.CompareExchange(ref _end, Abandoned, Open) != Open)
        {
            return false;
        }
        _cancel?.Cancel();
        _ended.SetResult(status);
        return true;
    }

    private async Task RunAsync()
    {
        using var cancel = _cancel = CancellationTokenSource.CreateLinkedTokenSource(closing);
        IMessage? message = null;
        Exception? broken = null;
        var status = GrpcStatus.Ok;
        try
        {
            message = await work(this, cancel.Token).ConfigureAwait(false);
        }
        catch (CallRefusedException refused)
        {
            status = refused.Status;
        }
        catch (OperationCanceledException)
        {
            status = closing.IsCancellationRequested
                ? EtcdErrors.ServerStopped
                : new GrpcStatus(GrpcCode.Cancelled, "context canceled");
        }
#pragma warning disable CA1031 // The caller awaits the call and gets the exception.
        catch (Exception e)
#pragma warning restore CA1031
        {
            broken = e;
        }
        End(message, status, broken);
        // TryAbandon cancels the source before it completes the task, so the source can be disposed now.
        await ((Task)_ended.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void End(IMessage? message, GrpcStatus status, Exception? broken)
    {
        if (Interlocked.CompareExchange(ref _end, Done, Open) != Open)
        {
            return;
        }
        if (broken is not null)
        {
            _ended.SetException(broken);
            return;
        }
        _ended.SetResult(message is null ? status : Answer(message));
    }

    private GrpcStatus Answer(IMessage message)
    {
        try
        {
            AnswerWriter.Frame(answer, message);
            return GrpcStatus.Ok;
        }
        catch (Exception e) when (e is AnswerTooLargeException or OutOfMemoryException)
        {
            return EtcdErrors.DoneWithoutAnswer; // The steps may have changed the store.
        }
    }
}
