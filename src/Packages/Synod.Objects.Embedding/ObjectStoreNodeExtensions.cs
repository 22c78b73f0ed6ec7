using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Synod.Api.Zeo.Databases;
using Synod.DependencyInjection;
using Synod.Objects.Client;
using Synod.Objects.Embedding;

#pragma warning disable IDE0130 // Where the node is, so that the methods are found.
namespace Synod;
#pragma warning restore IDE0130

/// <summary>Object databases of the members themselves.</summary>
public static class ObjectStoreNodeExtensions
{
    /// <summary>
    /// Adds a database that all members replicate. Add the same ones in the same order on every member, and new ones at
    /// the end. The same holds for state machines.
    /// </summary>
    /// <param name="options">The settings of the node.</param>
    /// <param name="name">The name: letters, digits, <c>-</c> and <c>_</c>.</param>
    public static SynodNodeOptions AddObjectStore(this SynodNodeOptions options, string name)
    {
        ArgumentNullException.ThrowIfNull(options);
        var database = new ZeoDatabase(name);
        options.Additions.Add(name, database);
        options.StoreViews.Add(DatabaseView.Instance);
        options.StateMachines.Add(
            database.GroupOf((uint)options.StateMachines.Count + 1, isInMemory: options.Files is not null));
        return options;
    }

    /// <summary>Opens a database of the node.</summary>
    /// <typeparam name="TRoot">
    /// The class of the object from which all others are reached. Always use the same one.
    /// </typeparam>
    /// <param name="node">The node.</param>
    /// <param name="name">The name with which the database was added.</param>
    /// <param name="options">The settings; null for the defaults.</param>
    /// <exception cref="ArgumentException">The node has no such database.</exception>
    [RequiresUnreferencedCode(ObjectStore.UsesReflection), RequiresDynamicCode(ObjectStore.UsesReflection)]
    public static ObjectStore<TRoot> OpenObjectStore<TRoot>(
        this SynodNode node, string name, ObjectStoreOptions? options = null)
        where TRoot : class, new()
    {
        ArgumentNullException.ThrowIfNull(node);
        return Open<TRoot>([() => node], name, options);
    }

    /// <summary>Opens a database of all nodes. If one stops, the store continues with another one.</summary>
    /// <typeparam name="TRoot">
    /// The class of the object from which all others are reached. Always use the same one.
    /// </typeparam>
    /// <param name="cluster">The nodes.</param>
    /// <param name="name">The name with which the database was added.</param>
    /// <param name="options">The settings; null for the defaults.</param>
    /// <exception cref="ArgumentException">The nodes have no such database.</exception>
    [RequiresUnreferencedCode(ObjectStore.UsesReflection), RequiresDynamicCode(ObjectStore.UsesReflection)]
    public static ObjectStore<TRoot> OpenObjectStore<TRoot>(
        this SynodTestCluster cluster, string name, ObjectStoreOptions? options = null)
        where TRoot : class, new()
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var nodes = Enumerable.Range(0, cluster.Nodes.Count)
            .Select(index => (Func<SynodNode>)(() => cluster.Nodes[index]));
        return Open<TRoot>([.. nodes], name, options);
    }

    /// <summary>
    /// Adds a database that all members replicate, and an <see cref="ObjectStore{TRoot}"/> that services can ask for.
    /// </summary>
    /// <typeparam name="TRoot">
    /// The class of the object from which all others are reached. Always use the same one.
    /// </typeparam>
    /// <param name="builder">The node.</param>
    /// <param name="name">The name: letters, digits, <c>-</c> and <c>_</c>.</param>
    /// <param name="options">The settings; null for the defaults.</param>
    [RequiresUnreferencedCode(ObjectStore.UsesReflection), RequiresDynamicCode(ObjectStore.UsesReflection)]
    public static SynodNodeBuilder AddObjectStore<TRoot>(
        this SynodNodeBuilder builder, string name, ObjectStoreOptions? options = null)
        where TRoot : class, new()
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Services.Configure<SynodNodeOptions>(node => node.AddObjectStore(name));
        builder.Services.AddSingleton(
            provider => provider.GetRequiredService<SynodNode>().OpenObjectStore<TRoot>(name, options));
        return builder;
    }

    [RequiresUnreferencedCode(ObjectStore.UsesReflection), RequiresDynamicCode(ObjectStore.UsesReflection)]
    private static ObjectStore<TRoot> Open<TRoot>(
        IReadOnlyList<Func<SynodNode>> nodes, string name, ObjectStoreOptions? options)
        where TRoot : class, new() => nodes.All(node => node().Options.Additions.ContainsKey(name))
            ? Objects.Client.ObjectStore.Open<TRoot>(
                [.. nodes.Select(node => new InProcessServer(node, name))], name, options)
            : throw new ArgumentException($"The node has no object store {name}; add it to its options.", nameof(name));
}
