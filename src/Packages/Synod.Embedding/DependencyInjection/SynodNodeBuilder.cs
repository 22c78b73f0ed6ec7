using Microsoft.Extensions.DependencyInjection;
using Synod.Contracts;

namespace Synod.DependencyInjection;

/// <summary>Adds state machines and registers to the node of an application.</summary>
public sealed class SynodNodeBuilder
{
    internal SynodNodeBuilder(IServiceCollection services) => Services = services;

    /// <summary>The services of the application.</summary>
    public IServiceCollection Services { get; }

    /// <summary>
    /// Adds the service <see cref="IRegisters"/>: values and locks without a leader. In a running cluster, they begin
    /// when all voters have this call. Keep it from then on.
    /// </summary>
    public SynodNodeBuilder AddRegisters()
    {
        Services.Configure<SynodNodeOptions>(static options => options.AddRegisters());
        return this;
    }

    /// <summary>
    /// Adds a state machine that all members replicate, and a <see cref="Replicated{T}"/> that services can ask for.
    /// Register the same ones in the same order on every member, and new ones at the end. With several of one type,
    /// a service names the one that it needs: <c>[FromKeyedServices("name")]</c>.
    /// </summary>
    /// <typeparam name="T">The state machine.</typeparam>
    /// <param name="name">Its name: letters, digits, <c>-</c> and <c>_</c>.</param>
    public SynodNodeBuilder AddStateMachine<T>(string name)
        where T : class, IStateMachine, new()
    {
        Services.Configure<SynodNodeOptions>(options => options.AddStateMachine<T>(name));
        var isFirst = Services.All(static service => service.ServiceType != typeof(Replicated<T>));
        Services.AddKeyedSingleton(
            name, (provider, _) => provider.GetRequiredService<SynodNode>().StateMachine<T>(name));
        Services.AddSingleton(provider => isFirst
            ? provider.GetRequiredKeyedService<Replicated<T>>(name)
            : throw new InvalidOperationException(
                $"Several state machines are a {typeof(T).Name}. Name one: [FromKeyedServices(\"{name}\")]."));
        return this;
    }

    /// <inheritdoc cref="SynodNodeOptions.RemoveStateMachine(string)"/>
    public SynodNodeBuilder RemoveStateMachine(string name)
    {
        Services.Configure<SynodNodeOptions>(options => options.RemoveStateMachine(name));
        return this;
    }

    /// <inheritdoc cref="SynodNodeOptions.RemoveStateMachine(string, Func{string, IStateMachine})"/>
    public SynodNodeBuilder RemoveStateMachine(string name, Func<string, IStateMachine> create)
    {
        Services.Configure<SynodNodeOptions>(options => options.RemoveStateMachine(name, create));
        return this;
    }
}
