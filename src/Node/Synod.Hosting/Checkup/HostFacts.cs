using Synod.Hosting.Http;
using Synod.Hosting.Metrics;
using Synod.Hosting.Security;
using Synod.Hosting.Upkeep;
using Synod.Node;
using Synod.Node.Checkup;
using Synod.Node.Settings;
using Synod.Storage.Disks;

namespace Synod.Hosting.Checkup;

/// <summary>
/// The facts of a member that only its host knows: addresses, certificates and limits. A timer samples those that cost
/// time or need the disk, so that a disk that hangs blocks no report. Any thread may read them.
/// </summary>
internal sealed class HostFacts : IDisposable
{
    private static readonly TimeSpan SampleEvery = TimeSpan.FromSeconds(5);

    /// <summary>A member whose disk hangs must still be able to stop.</summary>
    private static readonly TimeSpan RenewWaitMax = TimeSpan.FromSeconds(2);

    private readonly NodeLife _life;
    private readonly HttpHost _http;
    private readonly NodeTls _tls;
    private readonly string? _plainPeerUrl;
    private readonly HostUpkeep _upkeep;
    private readonly Func<NextStart> _readNextStart;
    private readonly List<SharedSetting> _shared;
    private readonly ShownCertificates _shown = new();
    private readonly Lock _reviewing = new();
    private readonly ITimer _timer;
    private volatile NextStart _nextStart = NextStart.Same;
    private volatile LimitUse[] _sampled = [];
    private volatile string? _refusal;
    private int _isSampling;

    /// <param name="life">The node.</param>
    /// <param name="http">Its server.</param>
    /// <param name="tls">Its certificates, which learn here which hosts they must name.</param>
    /// <param name="plainPeerUrl">Its address for peers, if that has no encryption.</param>
    /// <param name="shared">Its settings that must be equal on all members.</param>
    /// <param name="readNextStart">Reads the files of its settings again.</param>
    /// <param name="upkeep">Its further facts.</param>
    public HostFacts(
        NodeLife life, HttpHost http, NodeTls tls, string? plainPeerUrl, List<SharedSetting> shared,
        Func<NextStart> readNextStart, HostUpkeep upkeep)
    {
        _life = life;
        _http = http;
        _tls = tls;
        _upkeep = upkeep;
        _plainPeerUrl = plainPeerUrl;
        _shared = shared;
        _readNextStart = readNextStart;
        tls.Clients?.Opened += _shown.Note;
        tls.Peers?.ExpectHosts(PeerHosts);
        tls.Clients?.ExpectHosts(ClientHosts);
        _timer = http.Time.CreateTimer(_ => Sample(), null, TimeSpan.Zero, SampleEvery);
    }

    public MemberFacts Read()
    {
        var first = _tls.Endpoints.MinBy(static endpoint => endpoint.Expiry);
        var refusedChange = _tls.Endpoints.Select(static each => each.RefusedChange).OfType<string>().FirstOrDefault();
        return new MemberFacts
        {
            PlainUrls = [.. PlainUrls()],
            CertificateEnd = first?.Expiry ?? DateTimeOffset.MaxValue,
            CertificateName = first?.FirstToEnd ?? "",
            CertificateProblem = refusedChange ?? _refusal ?? "",
            Limits = [.. CountedLimits(), .. _sampled, .. _upkeep.BackupRoom],
            Upkeep = _upkeep.Read(),
            SharedSettings = _shared,
            NextStart = _nextStart,
            ClientCertificates = _shown.Read(),
        };
    }

    /// <summary>Reads the files that the next start needs, because an operator can have just changed them.</summary>
    public async Task RenewAsync()
    {
        try
        {
            await Task.Run(ReviewFiles).WaitAsync(RenewWaitMax, _http.Time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The last sample counts, and the status shows the disk.
        }
    }

    public void Dispose() => _timer.Dispose();

    private IEnumerable<string> PeerHosts() =>
        _life.Keys.Node.Membership.List?.Find(_life.Keys.Node.Status.Self) is { } own
        && NodeUrl.TryParsePeer(own.PeerUrl, out var url, out _) && !url.IsZeroMq
            ? [url.Host]
            : [];

    private IEnumerable<string> ClientHosts() =>
    [
        .. _life.Context.Settings.AdvertiseClientUrls.Where(static url => url.IsTls).Select(static url => url.Host),
        .. _http.Listening.Where(static address => address.IsTls)
            .Select(static address => address.Listen.IPEndPoint?.Address.ToString()).OfType<string>(),
    ];

    /// <summary>Traffic on loopback crosses no network.</summary>
    private IEnumerable<string> PlainUrls() =>
        _http.Listening.Where(static address => !address.IsTls).Select(static address => address.Url)
            .Append(_plainPeerUrl).OfType<string>().Where(ExposureRule.IsReachable);

    private IEnumerable<LimitUse> CountedLimits()
    {
        var (limits, keys) = (_life.Context.Limits, _life.Keys.Service.Figures.Used);
        yield return new(LimitKind.Quota, keys.TotalUsedBytes, limits.TotalQuota.BytesMax);
        if (limits.Quota.BytesMax < limits.TotalQuota.BytesMax)
        {
            yield return new(LimitKind.StoreMemory, keys.UsedBytes, limits.Quota.BytesMax, "keys");
        }
        foreach (var entry in limits.Ledger.Entries.Where(static entry => entry.IsData && entry.Share.Used is not null))
        {
            yield return new(LimitKind.StoreMemory, entry.Share.Used!(), entry.Share.BytesMax, entry.Part);
        }
        yield return new(LimitKind.Connections, _http.Connections.Open, _http.Connections.OpenMax);
    }

    /// <summary>A sample that waits for the disk holds only one thread, because the later ones are skipped.</summary>
    private void Sample()
    {
        if (Interlocked.Exchange(ref _isSampling, 1) == 1)
        {
            return;
        }
        ReviewFiles();
        _shown.Sample(_tls.Clients?.Connections ?? [], HasLostAccess, _http.Time.GetUtcNow());
        _sampled = [.. MeasureHeap(), .. MeasureFiles()];
        _upkeep.Sample();
        Volatile.Write(ref _isSampling, 0);
    }

    private void ReviewFiles()
    {
        lock (_reviewing)
        {
            var refusals = _tls.Endpoints.Select(static endpoint => endpoint.Review()).OfType<string>().ToList();
            if (refusals is [var refusal, ..] && refusal != _refusal)
            {
                _life.Context.Setup.Log.CertificateInUseIsRefused(refusal);
            }
            _refusal = refusals.FirstOrDefault();
            _nextStart = _readNextStart();
        }
    }

    private bool HasLostAccess(string name, ulong[] certificates) => Array.Exists(certificates, _tls.Revoked.Contains)
        || (_tls.Clients!.Settings.NamesUsers && _life.Keys.Service.AppliedAccess is { IsEnabled: true } access
            && !access.Users.ContainsKey(name));

    /// <summary>Only a full collection shows what is in use.</summary>
    private static LimitUse[] MeasureHeap()
    {
        var last = new[] { GCKind.FullBlocking, GCKind.Background }.Select(GC.GetGCMemoryInfo).MaxBy(gc => gc.Index);
        return [new(LimitKind.Heap, last.HeapSizeBytes - last.FragmentedBytes, last.TotalAvailableMemoryBytes)];
    }

    private List<LimitUse> MeasureFiles()
    {
        var (files, directory) = (_life.Context.Machine.Files, _life.Context.Settings.DataDirectory);
        List<LimitUse> uses = [];
        try
        {
            if (!files.IsInMemory)
            {
                var (space, capacity) = (files.SpaceOf(directory), files.CapacityOf(directory));
                uses.Add(new(LimitKind.Disk, capacity - space.FreeBytes, capacity));
                uses.Add(new(LimitKind.Inodes, (long)(space.Inodes - space.FreeInodes), (long)space.Inodes));
            }
            if (FileDescriptors.Read() is { Limit: < int.MaxValue } descriptors)
            {
                uses.Add(new(LimitKind.OpenFiles, descriptors.Open, (long)descriptors.Limit));
            }
            return uses;
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            // The process has no free descriptor, or its directory is gone. The journal and the listener report both.
            return [.. _sampled.Where(static use => use.Kind != LimitKind.Heap)];
        }
    }
}
