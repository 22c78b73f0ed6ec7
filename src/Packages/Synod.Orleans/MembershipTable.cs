using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>The table in which the silos of an Orleans cluster find each other.</summary>
/// <param name="client">The cluster of Synod or etcd.</param>
/// <param name="keys">The keys of the table.</param>
/// <param name="startTimeout">How long a silo waits for the cluster when it starts.</param>
/// <param name="log">Where the table logs.</param>
/// <param name="self">The silo of this process; null in a client.</param>
/// <param name="stopping">Cancelled when the silo begins to stop.</param>
internal sealed class MembershipTable(
    SynodClient client, TableKeys keys, TimeSpan startTimeout, ILogger<MembershipTable> log, SiloAddress? self,
    CancellationToken stopping) : IMembershipTable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private volatile MembershipTableData? _last;
    private volatile bool _isAbandoned;

    /// <summary>
    /// Waits until the keys can be read. The silos may be the members of the cluster, and then a majority of them must
    /// start first. There is nothing to create.
    /// </summary>
    public async Task InitializeMembershipTableAsync(
        bool tryInitTableVersion, CancellationToken cancellationToken = default)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                await client.Keys.GetAsync(keys.Version, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (SynodException e) when (Stopwatch.GetElapsedTime(began) < startTimeout)
            {
                log.WaitsForCluster(e.Message);
                await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken = default)
    {
        if (_isAbandoned && _last is { } last)
        {
            return last;
        }
        try
        {
            return _last = keys.Read(await client.Keys.ListAsync(keys.All, cancellationToken).ConfigureAwait(false));
        }
        catch (SynodException e) when (_last is not null && MayAbandon(e))
        {
            return _last;
        }
    }

    public async Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken = default)
    {
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        return table.TryGet(key) is { } row
            ? new MembershipTableData(row, table.Version)
            : new MembershipTableData(table.Version);
    }

    public Task<bool> InsertRowAsync(
        MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteRowAsync(entry, 0, tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken = default) =>
        WriteRowAsync(entry, TableKeys.RevisionOf(etag), tableVersion, cancellationToken);

    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken = default)
    {
        var heartbeat = new KeyTransaction().IfExists(keys.RowOf(entry.SiloAddress))
            .Put(keys.HeartbeatOf(entry.SiloAddress), TableKeys.Encode(entry.IAmAliveTime))
            .UseReserve(keys.Version);
        (await client.Keys.CommitAsync(heartbeat, cancellationToken).ConfigureAwait(false)).EnsureDone();
    }

    public async Task CleanupDefunctSiloEntriesAsync(
        DateTimeOffset beforeDate, CancellationToken cancellationToken = default)
    {
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        foreach (var (entry, etag) in table.Members)
        {
            if (entry.Status == SiloStatus.Dead && LastUpdateOf(entry) < beforeDate.UtcDateTime)
            {
                var row = keys.RowOf(entry.SiloAddress);
                var removal = new KeyTransaction().IfRevision(row, TableKeys.RevisionOf(etag))
                    .Delete(row).Delete(keys.HeartbeatOf(entry.SiloAddress));
                // A row that has changed meanwhile stays until the next cleanup.
                await client.Keys.CommitAsync(removal, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task DeleteMembershipTableEntriesAsync(
        string clusterId, CancellationToken cancellationToken = default)
    {
        var range = keys.Of(clusterId).All;
        await client.Keys.DeleteAsync(range, cancellationToken).ConfigureAwait(false);
    }

    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion);

    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync();

    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key);

    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion);

    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion);

    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry);

    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate);

    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) =>
        DeleteMembershipTableEntriesAsync(clusterId);

    private static DateTime LastUpdateOf(MembershipEntry entry) =>
        (entry.SuspectTimes ?? []).Select(static suspicion => suspicion.Item2)
            .Append(entry.StartTime).Append(entry.IAmAliveTime).Max();

    /// <returns>False if a condition was not met. Orleans then reads the table and tries again.</returns>
    private async Task<bool> WriteRowAsync(
        MembershipEntry entry, long revision, TableVersion version, CancellationToken cancellationToken)
    {
        var row = keys.RowOf(entry.SiloAddress);
        var change = new KeyTransaction()
            .IfRevision(keys.Version, TableKeys.RevisionOf(version.VersionEtag)).IfRevision(row, revision)
            .Put(keys.Version, version.Version.ToString(CultureInfo.InvariantCulture))
            .Put(row, SiloRecord.Encode(entry)).UseReserve(row);
        // Orleans tells the other silos about a successful write. A vote against one of them must really be stored.
        var isOwn = entry.SiloAddress.Equals(self);
        try
        {
            return (isOwn && _isAbandoned)
                || await client.Keys.CommitAsync(change, cancellationToken).ConfigureAwait(false) is Done;
        }
        catch (SynodException e) when (isOwn && MayAbandon(e))
        {
            return true;
        }
    }

    /// <summary>
    /// Whether to go on without the table. If all silos stop at once and are the members of the cluster, the last ones
    /// have no majority. Otherwise Orleans would try for minutes to report that its silo stops. The row then looks like
    /// that of a killed silo, which Orleans handles.
    /// </summary>
    private bool MayAbandon(SynodException reason)
    {
        if (!stopping.IsCancellationRequested)
        {
            return false;
        }
        log.StopsUnreported(reason.Message);
        return _isAbandoned = true;
    }
}
