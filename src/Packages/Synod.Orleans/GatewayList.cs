using Orleans.Messaging;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans;

/// <summary>Tells Orleans clients which silos accept them.</summary>
/// <param name="table">The table of the silos.</param>
/// <param name="refreshPeriod">How often Orleans reads the list again.</param>
internal sealed class GatewayList(MembershipTable table, TimeSpan refreshPeriod) : IGatewayListProvider
{
    public TimeSpan MaxStaleness => refreshPeriod;

    public bool IsUpdatable => true;

    /// <summary>Has nothing to do. If no server answers, the first read fails.</summary>
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways() =>
    [
        .. from row in (await ReadAsync().ConfigureAwait(false)).Members
           let silo = row.Item1
           where silo.Status == SiloStatus.Active && silo.ProxyPort != 0
           select SiloAddress.New(silo.SiloAddress.Endpoint.Address, silo.ProxyPort, silo.SiloAddress.Generation)
               .ToGatewayUri(),
    ];

    private async Task<MembershipTableData> ReadAsync()
    {
        try
        {
            return await table.ReadAllAsync().ConfigureAwait(false);
        }
        catch (SynodException e)
        {
            // A client of Orleans retries its start after this exception. Any other one ends its application.
            throw new SiloUnavailableException($"The list of silos cannot be read: {e.Message}", e);
        }
    }
}
