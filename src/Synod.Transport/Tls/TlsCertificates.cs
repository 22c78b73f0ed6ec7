using Microsoft.Extensions.Logging;

namespace Synod.Transport.Tls;

/// <summary>
/// Loads the files again when they change. Unusable files leave the previous ones in use, because a certificate and its
/// key cannot be replaced in one step.
/// </summary>
internal sealed class TlsCertificates(TlsSettings settings, ILogger log)
{
    private readonly Lock _gate = new();
    private volatile TlsFiles _current = new(settings);
    private string? _lastProblem;

    public TlsFiles Current => _current;

    public void Reload()
    {
        lock (_gate)
        {
            try
            {
                if (_current.HaveChanged())
                {
                    _current = new TlsFiles(settings);
                    log.Reloaded(settings.CertificateFile);
                }
                _lastProblem = null;
            }
            catch (TlsFileException problem)
            {
                if (problem.Message != _lastProblem)
                {
                    _lastProblem = problem.Message;
                    log.ReloadFailed(problem.Message);
                }
            }
        }
    }
}
