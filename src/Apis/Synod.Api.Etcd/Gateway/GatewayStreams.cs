using System.Buffers;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Serves streams of JSON. Requests and responses flow concurrently until the method ends or the client disconnects.
/// </summary>
internal sealed class GatewayStreams(GatewayRequests requests, AnswerBudget budget)
{
    /// <summary>Serves a call whose first request was already forwarded.</summary>
    public async ValueTask<GrpcStatus> ServeAsync(
        GatewayRoute route, GatewayConnection connection, ApiContext context, InProcessCall call)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(connection.Aborted);
        var forwarding = ForwardRequestsAsync(route, connection, call, ended.Token);
        var answers = ForwardResponsesAsync(route, connection, call);
        var status = GrpcStatus.Ok;
        var refused = GrpcStatus.Ok;
        try
        {
            status = await route.Method!.ServeAsync(call.Http, context).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!connection.Aborted.IsCancellationRequested)
        {
            // An invalid request aborted the call. The forwarding task returns the reason.
        }
        finally
        {
            await call.CompleteAsync().ConfigureAwait(false);
            await ended.CancelAsync().ConfigureAwait(false);
            await answers.ConfigureAwait(false);
            refused = await forwarding.ConfigureAwait(false);
        }
        status = refused.IsOk ? status : refused;
        if (!status.IsOk)
        {
            await connection.SendErrorAsync(status).ConfigureAwait(false);
        }
        return status;
    }

    /// <summary>Counts a long text in the budget until it is sent, and aborts a client that is too slow.</summary>
    public async Task SendAsync(ArrayBufferWriter<byte> json, Func<ReadOnlyMemory<byte>, ValueTask> send, Action abort)
    {
        var memory = json.Capacity <= AnswerBudget.SmallBytes ? 0 : json.Capacity;
        budget.Take(memory);
        try
        {
            await budget.WaitForClientAsync(RunAsync(), abort).ConfigureAwait(false);
        }
        finally
        {
            budget.Return(memory);
        }

        async Task<bool> RunAsync()
        {
            await send(json.WrittenMemory).ConfigureAwait(false);
            return true;
        }
    }

    /// <summary>Forwards the remaining requests. An invalid one ends the stream.</summary>
    private async Task<GrpcStatus> ForwardRequestsAsync(
        GatewayRoute route, GatewayConnection connection, InProcessCall call, CancellationToken ended)
    {
        var status = GrpcStatus.Ok;
        try
        {
            while (status.IsOk && route.Descriptor.IsClientStreaming)
            {
                var more = await requests.ForwardNextAsync(connection, route, call.Requests, ended)
                    .ConfigureAwait(false);
                if (more is null)
                {
                    break;
                }
                status = more.Value;
            }
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            return GrpcStatus.Ok; // The stream ended or the client disconnected. The method detects both itself.
        }
        if (!status.IsOk)
        {
            call.Abort();
        }
        await call.Requests.CompleteAsync().ConfigureAwait(false);
        return status;
    }

    private async Task ForwardResponsesAsync(GatewayRoute route, GatewayConnection connection, InProcessCall call)
    {
        var json = new ArrayBufferWriter<byte>();
        try
        {
            while (true)
            {
                var read = await call.Answers.ReadAsync().ConfigureAwait(false);
                var buffer = read.Buffer;
                // The prefix of a message that is too long ends the stream. Otherwise the pipe would collect all of it.
                var bytesMax = (int)(Math.Clamp(budget.AnswerBytesMax, AnswerBudget.SmallBytes, int.MaxValue)
                    / GatewayJson.MemoryPerMessageByte);
                while (GrpcFrame.TryTake(ref buffer, bytesMax, out var message, out _)
                    is var verdict and not FrameVerdict.Incomplete)
                {
                    json.ResetWrittenCount();
                    json.Write("{\"result\":"u8);
                    if (verdict != FrameVerdict.Message
                        || !GatewayJson.TryWrite(message, route.Descriptor.OutputType, json, budget))
                    {
                        await connection.SendErrorAsync(EtcdErrors.AnswerTooLarge).ConfigureAwait(false);
                        return;
                    }
                    json.Write(connection.AddsNewlines ? "}\n"u8 : "}"u8);
                    await SendAsync(json, connection.SendAsync, connection.Abort).ConfigureAwait(false);
                    // Otherwise each stream would keep a buffer as large as its largest response.
                    json = json.Capacity <= AnswerBudget.SmallBytes ? json : new ArrayBufferWriter<byte>();
                }
                call.Answers.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                {
                    return;
                }
            }
        }
        finally
        {
            // A method that still writes responses finds that the call was aborted.
            await call.Answers.CompleteAsync().ConfigureAwait(false);
            call.Abort();
        }
    }
}
