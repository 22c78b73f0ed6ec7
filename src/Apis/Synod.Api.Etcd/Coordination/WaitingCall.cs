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
    private readonly TaskCompletionSource<GrpcStatus> _abandoned =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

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

    /// <summary>The work never writes to the buffer, so that can always be used again.</summary>
    public bool IsAbandoned => false;

    /// <inheritdoc/>
    public bool MayWaitLong { get; init; } = true;

    /// <inheritdoc/>
    public void Abandon(GrpcStatus status) => _abandoned.TrySetResult(status);

    /// <inheritdoc/>
    public async Task<GrpcStatus> RunAsync(INode node)
    {
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(closing);
        var working = WorkAsync(cancel.Token);
        if (await Task.WhenAny(working, _abandoned.Task).ConfigureAwait(false) != working)
        {
            await cancel.CancelAsync().ConfigureAwait(false);
            return await _abandoned.Task.ConfigureAwait(false);
        }
        var (message, refusal) = await working.ConfigureAwait(false);
        return message is null ? refusal : Answer(message);
    }

    private async Task<(IMessage? Message, GrpcStatus Refusal)> WorkAsync(CancellationToken cancelled)
    {
        try
        {
            return (await work(this, cancelled).ConfigureAwait(false), GrpcStatus.Ok);
        }
        catch (CallRefusedException refused)
        {
            return (null, refused.Status);
        }
        catch (OperationCanceledException)
        {
            return (null, closing.IsCancellationRequested ? EtcdErrors.ServerStopped : GrpcStatus.Cancelled);
        }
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
