using System.IO.Pipelines;
using Google.Protobuf.Reflection;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;

namespace Synod.Api.Etcd.Gateway;

/// <summary>Converts JSON requests into the gRPC frames that a method reads.</summary>
/// <param name="valueBytesMax">The maximum length of a JSON value.</param>
/// <param name="budget">Limits the memory of incomplete values.</param>
#pragma warning disable CA1001 // A semaphore needs no disposal unless its wait handle is used.
internal sealed class GatewayRequests(int valueBytesMax, AnswerBudget budget)
#pragma warning restore CA1001
{
    /// <summary>
    /// Only one large value is parsed at a time, because parsing needs many times the value's length in memory.
    /// </summary>
    private readonly SemaphoreSlim _largeValue = new(1);

    /// <summary>The maximum length of a JSON value.</summary>
    public int ValueBytesMax => valueBytesMax;

    /// <summary>Forwards the next request. Returns null at the end of the client's stream.</summary>
    public async ValueTask<GrpcStatus?> ForwardNextAsync(
        GatewayConnection connection, GatewayRoute route, PipeWriter requests, CancellationToken aborted)
    {
        var incoming = new IncomingBytes(budget, connection.Abort);
        try
        {
            return await ForwardNextAsync(connection, route, requests, incoming, aborted).ConfigureAwait(false);
        }
        finally
        {
            incoming.Release();
        }
    }

    private async ValueTask<GrpcStatus?> ForwardNextAsync(
        GatewayConnection connection, GatewayRoute route, PipeWriter requests, IncomingBytes incoming,
        CancellationToken aborted)
    {
        var (reader, scanner) = (connection.Requests, default(JsonValueScanner));
        while (true)
        {
            var read = await connection.ReadAsync(aborted).ConfigureAwait(false);
            var buffer = read.Buffer;
            if (!incoming.TryHold(buffer.Length))
            {
                reader.AdvanceTo(buffer.End);
                return EtcdErrors.TooManyRequests;
            }
            if (!scanner.ShouldParse(buffer) && !read.IsCompleted && buffer.Length <= valueBytesMax)
            {
                reader.AdvanceTo(buffer.Start, buffer.End);
                continue;
            }
            var input = route.Descriptor.InputType;
            var found = GatewayJson.TryTake(ref buffer, read.IsCompleted, input, out var value, out var problem);
            var tooLarge = !found && buffer.Length > valueBytesMax;
            reader.AdvanceTo(buffer.Start, found ? buffer.Start : buffer.End);
            if (found)
            {
                incoming.Complete();
                var (message, refusal) = value.Length <= AnswerBudget.SmallBytes
                    ? Parse(value, input)
                    : await ParseLargeAsync(value, input, aborted).ConfigureAwait(false);
                if (message is not null)
                {
                    Forward(message, requests);
                    await requests.FlushAsync(aborted).ConfigureAwait(false);
                }
                return refusal;
            }
            if (problem is not null)
            {
                return new GrpcStatus(GrpcCode.InvalidArgument, problem);
            }
            if (tooLarge)
            {
                return new GrpcStatus(GrpcCode.ResourceExhausted, $"a value of more than {valueBytesMax} bytes");
            }
            if (read.IsCompleted)
            {
                return null;
            }
        }
    }

    /// <summary>Forwards a request without fields. An empty body stands for such a request.</summary>
    public static GrpcStatus ForwardEmpty(PipeWriter requests)
    {
        Forward([], requests);
        return GrpcStatus.Ok;
    }

    private async ValueTask<(byte[]? Message, GrpcStatus Refusal)> ParseLargeAsync(
        string value, MessageDescriptor input, CancellationToken aborted)
    {
        await _largeValue.WaitAsync(aborted).ConfigureAwait(false);
        try
        {
            return Parse(value, input);
        }
        finally
        {
            _largeValue.Release();
        }
    }

    private static (byte[]? Message, GrpcStatus Refusal) Parse(string value, MessageDescriptor input) =>
        GatewayJson.TryParse(value, input, out var message, out var problem)
            ? (message, GrpcStatus.Ok)
            : (null, new GrpcStatus(GrpcCode.InvalidArgument, problem));

    private static void Forward(byte[] message, PipeWriter requests)
    {
        var frame = requests.GetSpan(GrpcFrame.PrefixBytes + message.Length);
        GrpcFrame.WritePrefix(frame[..GrpcFrame.PrefixBytes], message.Length);
        message.CopyTo(frame[GrpcFrame.PrefixBytes..]);
        requests.Advance(GrpcFrame.PrefixBytes + message.Length);
    }
}
