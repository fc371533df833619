package player

// CommonOpaqueID lets a scenario that wlmsim fuzz generates send several searches with the same X-Opaque-Id
// header, as dashboards do, although scenarios have no key for that. In such a scenario, a search whose id starts
// with "dashboard-" reaches the node with the header value "dashboard".
const CommonOpaqueID = "dashboard"
