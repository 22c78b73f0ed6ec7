using System.Text;
using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>The frames of the response to a <see cref="DirectCall"/>.</summary>
/// <param name="call">The call, which has ended.</param>
/// <param name="status">Its status.</param>
/// <param name="answer">The frame of the answer; null after an error.</param>
/// <param name="open">The open calls of the connection. The call is removed when its response is complete.</param>
internal sealed class DirectResponse(
    DirectCall call, GrpcStatus status, PooledBuffer? answer, DirectCalls open) : IFrameSource
{
    // A table size of 0, then ":status: 200" and "content-type: application/grpc" with names of the static table.
    private static readonly byte[] s_head = [0x20, 0x88, 0x0f, 0x10, 16, .. "application/grpc"u8];

    // A table size of 0, then the literal "grpc-status: 0".
    private static readonly byte[] s_success = [0x20, 0, 11, .. "grpc-status"u8, 1, (byte)'0'];

    private TaskCompletionSource<bool>? _done;
    private bool _hasHeaders;
    private int _sent;

    /// <summary>Completes when the memory of the answer is free. It must be read before the first frame.</summary>
    public Task<bool> Done => (_done ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <inheritdoc/>
    public bool TryDiscard()
    {
        if (call.IsCancelled)
        {
            Release();
        }
        return call.IsCancelled;
    }

    /// <inheritdoc/>
    public Progress SendNext(ClientOutput output)
    {
        // A client that has reduced its header table expects a new size at the start of the next block (RFC 7541, §4.2).
        var skipped = output.Settings.HasReducedHeaderTable ? 0 : 1;
        if (answer is null)
        {
            SendStatus(output.Bytes, s_head.AsSpan(skipped));
            return End(output);
        }
        if (!_hasHeaders)
        {
            _hasHeaders = true;
            output.Bytes.Headers(call.Stream, s_head.AsSpan(skipped), endsStream: false);
        }
        var window = Math.Min(output.Window, output.Settings.StreamWindowBytes + call.Granted);
        var count = (int)Math.Min(Math.Min(window, FrameReader.FrameBytesMax), answer.Length - _sent);
        if (count <= 0)
        {
            return Progress.Blocked;
        }
        output.Data(call.Stream, answer.Written.Slice(_sent, count), 0);
        _sent += count;
        call.Granted -= count;
        if (_sent < answer.Length)
        {
            return Progress.Partial;
        }
        output.Bytes.Headers(call.Stream, s_success.AsSpan(skipped), endsStream: true);
        return End(output);
    }

    private void SendStatus(PooledBuffer to, ReadOnlySpan<byte> head)
    {
        var block = new PooledBuffer();
        block.Append(head);
        foreach (var (name, value) in GrpcResponse.FieldsOf(status))
        {
            HpackLiteral.Write(block, Encoding.ASCII.GetBytes(name), Encoding.ASCII.GetBytes(value));
        }
        to.Headers(call.Stream, block.Written, endsStream: true);
        block.Return();
    }

    private Progress End(ClientOutput output)
    {
        if (!call.HasClientEnded)
        {
            output.Bytes.Reset(call.Stream, Http2Error.None); // The client can stop sending (RFC 9113, §8.1).
        }
        Release();
        return Progress.Done;
    }

    private void Release()
    {
        open.Release(call, answer);
        _done?.SetResult(true);
    }
}
