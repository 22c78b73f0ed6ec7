using System.IO.Pipelines;
using System.Net.Security;

namespace Synod.Transport.Tls;

/// <summary>Performs a handshake of this node with itself, in memory.</summary>
internal static class TrialHandshake
{
    /// <summary>Both ends usually finish on the calling thread, without a wait.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(5);

    private static readonly PipeOptions s_inline = new(
        readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    /// <summary>Why the keys do not work with the versions and cipher suites; null if they do.</summary>
    /// <param name="files">The certificates. Their chains are not judged here.</param>
    /// <param name="settings">The versions and cipher suites.</param>
    /// <param name="isMutual">Whether the calling end shows the outbound certificate.</param>
    public static string? FailureOf(TlsFiles files, TlsSettings settings, bool isMutual)
    {
        var (there, back) = (new Pipe(s_inline), new Pipe(s_inline));
        using var called = new SslStream(new PipeEnd(there.Reader.AsStream(), back.Writer.AsStream()));
        using var caller = new SslStream(new PipeEnd(back.Reader.AsStream(), there.Writer.AsStream()));
        RemoteCertificateValidationCallback isShown = static (_, certificate, _, _) => certificate is not null;
        List<Task> ends =
        [
            called.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
            {
                ServerCertificateContext = files.Inbound.Context,
                ClientCertificateRequired = isMutual,
                CertificateChainPolicy = files.PolicyFor(CertificateRules.ClientUsage),
                RemoteCertificateValidationCallback = isMutual ? isShown : null,
                EnabledSslProtocols = settings.Versions,
                CipherSuitesPolicy = settings.CipherSuites,
                AllowTlsResume = false,
            }),
            caller.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
            {
                TargetHost = "trial",
                ClientCertificateContext = isMutual ? files.Outbound.Context : null,
                CertificateChainPolicy = files.PolicyFor(CertificateRules.ServerUsage),
                RemoteCertificateValidationCallback = isShown,
                EnabledSslProtocols = settings.Versions,
                CipherSuitesPolicy = settings.CipherSuites,
                AllowTlsResume = false,
            }),
        ];
        // An end that has failed can leave the other one waiting.
        while (ends.Count > 0 && Task.WaitAny([.. ends], TimeMax) is var ended and >= 0)
        {
            if (ends[ended].Exception is { } failure)
            {
                return failure.GetBaseException().Message.TrimEnd('.');
            }
            ends.RemoveAt(ended);
        }
        return ends.Count > 0 ? "it does not end" : null;
    }

    private sealed class PipeEnd(Stream input, Stream output) : Stream
    {
        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.WriteAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);

        public override int Read(byte[] buffer, int offset, int count) => input.Read(buffer, offset, count);

        public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer, offset, count);

        public override void Flush() => output.Flush();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
