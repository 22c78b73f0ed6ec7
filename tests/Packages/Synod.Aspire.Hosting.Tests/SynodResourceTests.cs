using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Synod.Client;

namespace Synod.Aspire.Hosting.Tests;

/// <summary>The application model that Aspire starts. No process runs.</summary>
public sealed class SynodResourceTests
{
    private readonly IDistributedApplicationBuilder _builder = DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { DisableDashboard = true, Args = [] });

    [Fact]
    public async Task The_connection_string_is_one_that_the_client_takes()
    {
        var synod = AddSynodAt(12345);
        var connection = await synod.Resource.ConnectionStringExpression.GetValueAsync(CancellationToken.None);
        Assert.Equal("http://localhost:12345", connection);
        await using var client = new SynodClient(connection!);
    }

    [Fact]
    public async Task A_project_gets_the_connection_string_under_the_name_of_the_server()
    {
        var shop = _builder.AddExecutable("shop", "shop", ".").WithReference(AddSynodAt(12345));
        Assert.Equal("http://localhost:12345", (await EnvironmentOfAsync(shop))["ConnectionStrings__synod"]);
    }

    [Fact]
    public async Task A_process_runs_the_tool_of_the_same_version_on_loopback()
    {
        var synod = AddSynodAt(12345);
        var arguments = await ArgumentsOfAsync(synod);
        Assert.Equal(["dotnet", "tool", "exec"], arguments[..2].Prepend(synod.Resource.Command));
        Assert.Matches(@"^Synod\.Tool@\d+\.\d+\.\d+", arguments[2]);
        Assert.Equal("serve", arguments[arguments.IndexOf("--") + 1]);
        Assert.Equal("http://localhost:12345", arguments[arguments.IndexOf("--listen-client-urls") + 1]);
        Assert.Equal("http://localhost:12346", arguments[arguments.IndexOf("--listen-peer-urls") + 1]);
    }

    [Theory]
    [InlineData("--source", "packages")]
    [InlineData("--data-dir", "synod.synod")]
    public async Task Directories_are_relative_to_the_app_host(string flag, string directory)
    {
        var arguments = await ArgumentsOfAsync(AddSynodAt(12345).WithPackageSource("packages").WithDataDirectory());
        Assert.Equal(Path.Combine(_builder.AppHostDirectory, directory), arguments[arguments.IndexOf(flag) + 1]);
    }

    [Fact]
    public void A_second_server_waits_until_the_first_has_the_tool()
    {
        var (first, second) = (_builder.AddSynod("first").Resource, _builder.AddSynod("second").Resource);
        Assert.Same(first, Assert.Single(second.Annotations.OfType<WaitAnnotation>()).Resource);
    }

    [Fact]
    public void Aspire_waits_for_the_health_check_of_the_server()
    {
        var check = Assert.Single(_builder.AddSynod("synod").Resource.Annotations.OfType<HealthCheckAnnotation>());
        using var application = _builder.Build();
        var registered = application.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value;
        Assert.Contains(registered.Registrations, registration => registration.Name == check.Key);
    }

    [Fact]
    public async Task Orleans_of_Aspire_turns_the_clustering_of_Synod_on()
    {
        var orleans = _builder.AddOrleans("grains").WithClustering(AddSynodAt(12345));
        var shop = _builder.AddExecutable("shop", "shop", ".").WithReference(orleans.AsClient());
        var environment = await EnvironmentOfAsync(shop);
        Assert.Equal("Synod", environment["Orleans__Clustering__ProviderType"]);
        Assert.Equal("synod", environment["Orleans__Clustering__ServiceKey"]);
    }

    private async Task<List<string>> ArgumentsOfAsync(IResourceBuilder<SynodResource> synod)
    {
        var configured = await ExecutionConfigurationBuilder.Create(synod.Resource).WithArgumentsConfig()
            .BuildAsync(_builder.ExecutionContext, NullLogger.Instance, CancellationToken.None);
        return [.. configured.Arguments.Select(static argument => argument.Value)];
    }

    private async Task<Dictionary<string, string>> EnvironmentOfAsync(IResourceBuilder<ExecutableResource> program)
    {
        var configured = await ExecutionConfigurationBuilder.Create(program.Resource).WithEnvironmentVariablesConfig()
            .BuildAsync(_builder.ExecutionContext, NullLogger.Instance, CancellationToken.None);
        return new Dictionary<string, string>(configured.EnvironmentVariables);
    }

    private IResourceBuilder<SynodResource> AddSynodAt(int port)
    {
        var synod = _builder.AddSynod("synod");
        foreach (var endpoint in synod.Resource.Annotations.OfType<EndpointAnnotation>())
        {
            endpoint.TargetPort = port;
            endpoint.AllocatedEndpoint = new AllocatedEndpoint(endpoint, "localhost", port++);
        }
        return synod;
    }
}
