using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace Synod.Transport.Tls;

/// <summary>
/// Loads the files again when they change. Unusable files leave the previous ones in use, because a certificate and its
/// key cannot be replaced in one step. Each part is loaded alone. Otherwise a wrong key would delay every revocation.
/// </summary>
internal sealed class TlsCertificates
{
    private readonly Lock _gate = new();
    private readonly TlsSettings _settings;
    private readonly ILogger _log;
    private readonly Part<SslStreamCertificateContext> _inbound;
    private readonly Part<SslStreamCertificateContext?> _outbound;
    private readonly Part<X509Certificate2Collection> _authorities;
    private readonly Part<RevocationList> _revoked;
    private volatile TlsFiles _current;

    /// <exception cref="TlsFileException">A file is missing or malformed.</exception>
    public TlsCertificates(TlsSettings settings, ILogger log)
    {
        (_settings, _log) = (settings, log);
        _inbound = new(files => files.ReadIdentity(settings.CertificateFile, settings.KeyFile));
        _outbound = new(files => settings.OutboundCertificateFile is { } outbound
            ? files.ReadIdentity(outbound, settings.OutboundKeyFile ?? outbound)
            : null);
        _authorities = new(files => files.ReadAuthorities(settings.AuthorityFile));
        _revoked = new(files => files.ReadRevoked(settings.RevocationFile));
        _current = Combine();
    }

    public TlsFiles Current => _current;

    /// <summary>Takes a new certificate only if it is valid now. Otherwise all would refuse this node.</summary>
    public void Reload(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (_inbound.Reload(now, _log) | _outbound.Reload(now, _log) | _authorities.Reload(now, _log)
                | _revoked.Reload(now, _log))
            {
                _current = Combine();
                _log.Reloaded(_settings.CertificateFile);
            }
        }
    }

    private TlsFiles Combine() =>
        new(_inbound.Value, _outbound.Value ?? _inbound.Value, _authorities.Value, _revoked.Value);

    private sealed class Part<T>
    {
        private readonly Func<TlsFileReader, T> _read;
        private TlsFileReader _files = new(validAt: null);
        private string? _lastProblem;

        public Part(Func<TlsFileReader, T> read) => (_read, Value) = (read, read(_files));

        public T Value { get; private set; }

        /// <returns>Whether the value is new.</returns>
        public bool Reload(DateTimeOffset now, ILogger log)
        {
            try
            {
                var haveChanged = _files.HaveChanged();
                if (haveChanged)
                {
                    var files = new TlsFileReader(now);
                    (Value, _files) = (_read(files), files);
                }
                _lastProblem = null;
                return haveChanged;
            }
            catch (TlsFileException problem)
            {
                if (problem.Message != _lastProblem)
                {
                    _lastProblem = problem.Message;
                    log.ReloadFailed(problem.Message);
                }
                return false;
            }
        }
    }
}
