using System.IO.Pipelines;
using System.Net.Sockets;

namespace Synod.Hosting.Http;

/// <summary>
/// A transport that uses its socket only during a read or a flush, and begins that on the caller's thread. Kestrel's
/// transport has two loops instead, which keep a thread as long as they have data. See docs/internals/threads.md.
/// </summary>
/// <remarks>
/// A flush ends when the operating system has all bytes. Bytes that were not flushed are never sent. Reads and flushes
/// of a broken connection throw an <see cref="IOException"/>.
/// </remarks>
internal sealed class OnDemandTransport(NetworkStream stream) : IDuplexPipe
{
    /// <summary>The most bytes of one receive. An idle connection has no buffer.</summary>
    public const int BufferBytes = 64 * 1024;

    private static readonly StreamPipeReaderOptions s_input = new(
        bufferSize: BufferBytes, minimumReadSize: BufferBytes / 4, leaveOpen: true, useZeroByteReads: true);

    private static readonly StreamPipeWriterOptions s_output = new(minimumBufferSize: BufferBytes, leaveOpen: true);

    public PipeReader Input { get; } = PipeReader.Create(stream, s_input);

    public PipeWriter Output { get; } = PipeWriter.Create(stream, s_output);
}
