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
    /// <summary>The memory of a call and its response, without the answer.</summary>
    private const int CallBytes = 512;

    // A table size of 0, then ":status: 200" and "content-type: application/grpc" with names of the static table.
    private static readonly byte[] s_head = [0x20, 0x88, 0x0f, 0x10, 16, .. "application/grpc"u8];

    // A table size of 0, then the literal "grpc-status: 0".
    private static readonly byte[] s_success = [0x20, 0, 11, .. "grpc-status"u8, 1, (byte)'0'];

    private readonly bool _isStreamed = answer?.Streamed is not null;
    private ReadOnlyMemory<byte> _unsent = answer is { Streamed: null } ? answer.WrittenMemory : default;
    private long _bytesLeft = answer?.TotalLength ?? 0;
    private TaskCompletionSource<bool>? _done;
    private bool _hasHeaders;
    private bool _isReleased;

    /// <summary>The memory that no budget counts.</summary>
    public int MemoryBytes { get; } = CallBytes + (answer?.UncountedBytes ?? 0);

    /// <summary>Completes when the memory of the answer is free. It must be read before the first frame.</summary>
    public Task<bool> Done => (_done ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Adds the next piece of a streamed answer. The result tells whether it was sent.</summary>
    public Task<bool> Add(ReadOnlyMemory<byte> piece)
    {
        (_unsent, _done) = (piece, null);
        return _isReleased ? Task.FromResult(false) : Done;
    }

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
        var count = (int)Math.Min(Math.Min(window, FrameReader.FrameBytesMax), _unsent.Length);
        if (count <= 0)
        {
            return Progress.Blocked;
        }
        output.Data(call.Stream, _unsent.Span[..count], 0);
        _unsent = _unsent[count..];
        _bytesLeft -= count;
        call.Granted -= count;
        if (_bytesLeft > 0)
        {
            if (_unsent.IsEmpty)
            {
                _done!.SetResult(true);
            }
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
        _isReleased = true;
        open.Release(call, MemoryBytes);
        if (!_isStreamed)
        {
            answer?.Return();
        }
        _done?.TrySetResult(_bytesLeft == 0);
    }
}
