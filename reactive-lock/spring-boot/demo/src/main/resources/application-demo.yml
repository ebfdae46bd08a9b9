spring.main.banner-mode: off
reactive-lock.defaults.lease-time: 2s
logging.level.root: warn
