/** ${project.description}. */
module ${module.name} {
    ${requires}

    provides java.net.ContentHandlerFactory with
            ${module.name}.internal.Anchor;
}
