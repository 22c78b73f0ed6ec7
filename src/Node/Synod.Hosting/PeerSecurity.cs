using Microsoft.Extensions.Logging;
using Synod.Hosting.Security;
using Synod.Node.Backup;
using Synod.Node.Directories;
using Synod.Node.Machines;
using Synod.Storage.Disks;
using Synod.Transport.Tls;

namespace Synod.Hosting;

/// <summary>Decides how the links to peers are protected.</summary>
internal static class PeerSecurity
{
    /// <summary>Has the certificates that follow from a secret. Each start empties it.</summary>
    private const string DerivedName = "derived-from-secret";

    /// <summary>Returns the options with the certificates that discovery needs, and warns of plain links.</summary>
    /// <exception cref="NodeStartException">The settings contradict each other.</exception>
    public static NodeHostOptions Apply(NodeHostOptions options, Machine machine, ILogger log)
    {
        if (options.Discovery is { } discovery)
        {
            var certificates = discovery.Problem(options.PeerTls is not null) is { } problem
                ? throw new NodeStartException(problem)
                : options.PeerTls ?? Derive(machine, options.DataDirectory, discovery.Secret!.Trim());
            return options with
            {
                PeerTls = Require(certificates) with { ChecksHostOfPeer = false },
                ListenPeerUrl = options.ListenPeerUrl with { IsTls = true },
            };
        }
        if (options.ListenPeerUrl.IsTls || options.InitialCluster.Any(static member => member.PeerUrl.IsTls))
        {
            Require(options.PeerTls);
        }
        if (PlainUrlOf(options) is { } plain)
        {
            NodeTls.WarnIfExposed(plain, log);
        }
        return options;
    }

    /// <summary>The address on which the node listens for peers without encryption; null if there is none.</summary>
    public static string? PlainUrlOf(NodeHostOptions options) =>
        options is { ListenPeerUrl: { IsTls: false, SocketFile: null }, PeersInMemory: null }
            and not { ListenPeerUrl.IsZeroMq: true, PeerKeysDirectory: not null }
            ? options.ListenPeerUrl.ToString()
            : null;

    private static TlsSettings Require(TlsSettings? certificates) => certificates?.AuthorityFile is not null
        ? certificates
        : throw new NodeStartException(
            "a peer URL with https: needs --certs, or --peer-cert-file, --peer-key-file and --peer-trusted-ca-file");

    /// <summary>The lock protects the certificates of another process with this directory.</summary>
    private static TlsSettings Derive(Machine machine, string directory, string secret)
    {
        try
        {
            NewDirectory.RefuseUnfinished(machine.Files, directory);
            using var files = machine.Files.Lock(directory);
            NodeDirectory.RefuseEtcdData(machine, files);
            return new CertificateAuthority(Path.Combine(files.Path, DerivedName)).CreateFrom(secret);
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException(e.Message, e);
        }
    }
}
