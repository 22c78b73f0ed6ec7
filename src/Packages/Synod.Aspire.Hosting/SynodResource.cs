#pragma warning disable IDE0130 // Where the resources of all integrations are.
namespace Aspire.Hosting.ApplicationModel;
#pragma warning restore IDE0130

/// <summary>A Synod server in a process on this machine.</summary>
/// <param name="name">The name of the resource, and of its connection string.</param>
/// <param name="workingDirectory">The directory in which the process starts.</param>
public sealed class SynodResource(string name, string workingDirectory)
    : ExecutableResource(name, "dotnet", workingDirectory), IResourceWithConnectionString
{
    internal const string EndpointName = "http";

    /// <summary>Where the server serves Synod's client, clients of etcd, and the health pages.</summary>
    public EndpointReference PrimaryEndpoint => field ??= new EndpointReference(this, EndpointName);

    /// <summary>The URL of the server. <c>AddSynodClient</c> takes it as it is.</summary>
    public ReferenceExpression ConnectionStringExpression =>
        ReferenceExpression.Create($"{PrimaryEndpoint.Property(EndpointProperty.Url)}");

    /// <summary>A directory with packages that no feed has; null for none.</summary>
    internal string? PackageSource { get; set; }

    /// <summary>Where the data stays; null for a temporary directory.</summary>
    internal string? DataDirectory { get; set; }
}
